// Compares colors as readers see them, with and without a deficiency of color vision.

// Each matrix turns linear RGB into what one reader sees: normal vision, and then protanopia,
// deuteranopia and tritanopia in the model of Machado, Oliveira and Fernandes (2009).
const VISIONS = [
  [[1, 0, 0], [0, 1, 0], [0, 0, 1]],
  [[0.152, 1.053, -0.205], [0.115, 0.786, 0.099], [-0.004, -0.048, 1.052]],
  [[0.367, 0.861, -0.228], [0.280, 0.673, 0.047], [-0.012, 0.043, 0.969]],
  [[1.256, -0.077, -0.179], [-0.078, 0.931, 0.148], [0.005, 0.691, 0.304]],
];
// From linear RGB to CIE XYZ, relative to white.
const TO_XYZ = [[0.434, 0.376, 0.190], [0.213, 0.715, 0.072], [0.018, 0.109, 0.873]];

/** @type {(matrix: number[][], color: number[]) => number[]} */
const transform = (matrix, color) => matrix.map((row) => (
  Math.max(row.reduce((sum, factor, i) => sum + factor * color[i], 0), 0)));

/** @param {string} color such as "rgb(1, 2, 3)" */
const linear = (color) => color.match(/\d+/g).slice(0, 3).map((byte) => byte / 255)
  .map((value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));

/** @param {number[]} color in linear RGB */
function toLab(color) {
  const [x, y, z] = transform(TO_XYZ, color)
    .map((value) => (value > 0.008856 ? Math.cbrt(value) : 7.787 * value + 16 / 116));
  return [116 * y - 16, 500 * (x - y), 200 * (y - z)];
}

/**
 * Returns the least distance in CIELAB that any reader sees. About 2 is just noticeable.
 * @param {string[]} pair
 */
export function leastDifference(...pair) {
  return Math.min(...VISIONS.map((vision) => {
    const [a, b] = pair.map((color) => toLab(transform(vision, linear(color))));
    return Math.hypot(...a.map((value, i) => value - b[i]));
  }));
}

/**
 * Returns WCAG's contrast ratio, which should be at least 4.5 for text.
 * @param {string[]} pair
 */
export function contrast(...pair) {
  const luminances = pair.map((color) => transform(TO_XYZ, linear(color))[1] + 0.05);
  return Math.max(...luminances) / Math.min(...luminances);
}
