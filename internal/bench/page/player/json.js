// Splits JSON texts into their parts. JSON.parse would refuse the bodies that the page has
// truncated, and would round large numbers.

/**
 * Returns the texts of an array's items or of an object's members. Other values have none.
 * @param {string} json
 */
export function itemsOf(json) {
  if (!/^[[{]/.test(json)) return [];
  const items = [];
  let [depth, start] = [0, 1];
  for (const { 0: token, index } of json.matchAll(/"(?:[^"\\]|\\.)*"?|[[\]{},]/g)) {
    if (token === '[' || token === '{') depth++;
    if (token === ']' || token === '}') depth--;
    if (depth === 0 || (depth === 1 && token === ',')) {
      items.push(json.slice(start, index));
      start = index + 1;
    }
  }
  return [...items, json.slice(start)].map((item) => item.trim()).filter(Boolean);
}

/**
 * Returns the texts of an object's values by name. Other values have none.
 * @param {string} json
 * @returns {Map<string, string>}
 */
export function membersOf(json) {
  return new Map(itemsOf(json).flatMap((item) => {
    const member = /^"((?:[^"\\]|\\.)*)"\s*:\s*([^]*)$/.exec(item);
    return member ? [[member[1], member[2]]] : [];
  }));
}
