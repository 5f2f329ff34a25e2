// The page's files, with their content types.
export const PAGE_TYPES = new Map([
  ['index.html', 'text/html; charset=utf-8'],
  ['style.css', 'text/css; charset=utf-8'],
  ['program.js', 'text/javascript; charset=utf-8'],
  ['icon.svg', 'image/svg+xml'],
]);
