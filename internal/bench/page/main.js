// Draws everything, again when the width changes, and says when it is done.

function drawAll() {
  // The page of a run in virtual time has no measurements.
  if (place('latency')) {
    for (const draw of [drawLatency, drawThroughput, drawNodes, drawMembers, drawPhases, drawTypes, drawCurves]) draw();
  }
  for (const draw of [drawCases, drawCourse, drawLamport]) draw();
}

let pending = 0;
let drawnAt = innerWidth;
addEventListener('resize', () => {
  clearTimeout(pending);
  pending = setTimeout(() => { if (innerWidth !== drawnAt) { drawnAt = innerWidth; drawAll(); } }, 150);
});
setUpLamport();
drawAll();
addEventListener('hashchange', followHash);
addEventListener('click', ({ target }) => {
  const link = target.closest?.('a[href^="#"]');
  if (link?.hash === location.hash) follow(link.hash);
});
followHash();
document.documentElement.dataset.ready = 'yes';
