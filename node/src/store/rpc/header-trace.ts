// Logs header fields in the format of Go's HTTP/2 server, which etcd's test harness parses.

/** Matches Go's output with GODEBUG=http2debug=2. */
export function writeHeaderTrace(
  fields: readonly { readonly name: string; readonly value: string }[],
): void {
  for (const { name, value } of fields) {
    const shown = `${JSON.stringify(name)} = ${JSON.stringify(value)}`;
    process.stderr.write(`http2: decoded hpack field header field ${shown}\n`);
  }
}
