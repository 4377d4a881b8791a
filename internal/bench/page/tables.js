// A narrow screen shows a table's rows as blocks, in which each cell needs its column's name.

/** @returns {void} */
function labelCells() {
  for (const table of document.querySelectorAll('section:not(#player) table')) {
    const names = [...table.querySelectorAll('thead th')].map((head) => head.textContent ?? '');
    for (const row of table.querySelectorAll('tbody tr')) {
      [...row.children].forEach((cell, i) => cell.setAttribute('data-label', names[i] ?? ''));
    }
  }
}

labelCells();
