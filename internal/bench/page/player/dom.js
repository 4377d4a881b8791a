// Helpers that create elements. Text is always set as text, never parsed as markup.

/** @typedef {Record<string, string | number>} Attributes */

/**
 * @template {Element} E
 * @param {Element} parent
 * @param {E} child
 * @param {Attributes} attributes
 * @param {string} text
 * @returns {E}
 */
function attach(parent, child, attributes, text) {
  for (const [name, value] of Object.entries(attributes)) child.setAttribute(name, String(value));
  if (text) child.textContent = text;
  return parent.appendChild(child);
}

/**
 * Appends an HTML element.
 * @param {Element} parent
 * @param {string} tag
 * @param {Attributes} [attributes]
 * @param {string} [text]
 */
export function addHTML(parent, tag, attributes = {}, text = '') {
  return attach(parent, document.createElement(tag), attributes, text);
}

/**
 * Appends an SVG element.
 * @param {Element} parent
 * @param {string} tag
 * @param {Attributes} [attributes]
 * @param {string} [text]
 */
export function addSVG(parent, tag, attributes = {}, text = '') {
  const child = document.createElementNS('http://www.w3.org/2000/svg', tag);
  return attach(parent, child, attributes, text);
}

/**
 * Returns the element of player.html whose id is "player-" and the name.
 * @param {string} name
 */
export function part(name) {
  const element = document.getElementById(`player-${name}`);
  if (!element) throw new Error(`the page has no element player-${name}`);
  return element;
}

/**
 * Sets an element's text if it differs, so that a screen reader announces changes only.
 * @param {Element} element
 * @param {string} text
 */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * Empties an element and fills it again, unless it already shows the content that key identifies.
 * Buttons thus keep the keyboard focus. If the focused button is removed, the player takes the
 * focus, so that its keys keep working.
 * @param {HTMLElement} element
 * @param {string} key
 * @param {() => void} fill
 */
export function refill(element, key, fill) {
  if (element.dataset.key === key) return;
  if (element.contains(document.activeElement)) part('frame').focus({ preventScroll: true });
  element.dataset.key = key;
  element.replaceChildren();
  fill();
}
