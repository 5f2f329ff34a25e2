// "Did you mean" suggestions for misspelled words.

/**
 * The word in `known` that starts with `typed` or has the smallest edit distance to it; undefined
 * if none is close. One edit (insertion, deletion, substitution or transposition) is allowed per
 * three letters.
 */
export function nearest(typed: string, known: Iterable<string>): string | undefined {
  const allowed = Math.max(1, Math.floor(typed.length / 3));
  let best: string | undefined;
  let fewest = allowed + 1;
  for (const word of known) {
    const isPrefix = typed.length > 1 && word.startsWith(typed);
    // The difference in length is a lower bound on the distance.
    if (!isPrefix && Math.abs(typed.length - word.length) >= fewest) continue;
    const edits = isPrefix ? 0.5 : editDistance(typed, word);
    if (edits >= fewest) continue;
    best = word;
    fewest = edits;
  }
  return best;
}

/** Whether two words are equal or differ by a single edit. */
export function isOneEditAway(a: string, b: string): boolean {
  return Math.abs(a.length - b.length) <= 1 && editDistance(a, b) <= 1;
}

/** Optimal string alignment distance, keeping only three rows of the table. */
function editDistance(a: string, b: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const isSame = a[i - 1] === b[j - 1];
      let edits = Math.min(last[j]! + 1, row[j - 1]! + 1, last[j - 1]! + (isSame ? 0 : 1));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        edits = Math.min(edits, beforeLast[j - 2]! + 1);
      row.push(edits);
    }
    beforeLast = last;
    last = row;
  }
  return last[b.length]!;
}
