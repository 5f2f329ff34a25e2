// Quotes values in the commands that messages advise, so that they can be pasted into bash or zsh.

/** Quotes only where needed. zsh expands a leading `=` to the path of a program. */
export const shellWord = (text: string): string =>
  /^(?!=)[\w./+:@,=-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
