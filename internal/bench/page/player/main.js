// Starts the player, and redraws it after each input and in each frame while it plays.

import { drawCluster } from './cluster.js';
import { connectControls, drawControls } from './controls.js';
import { describeSituation, seconds } from './describe.js';
import { part, setText } from './dom.js';
import { drawKey } from './key.js';
import { drawLogs } from './logs.js';
import { drawClients, drawMark, drawMessages } from './panels.js';
import { Playback } from './playback.js';
import { readRecording } from './recording.js';
import { SMALL_CLUSTER } from './ring.js';
import { drawStderr, fillStderr } from './stderr.js';
import { drawTimeline } from './timeline.js';

// A longer gap between frames, as in a hidden tab, does not skip a part of the run.
const MAX_FRAME = 100;

/** @param {Playback} playback */
function drawPlayer(playback) {
  drawStderr(playback.time);
  setText(part('clock'), seconds(playback.time));
  setText(part('situation'), describeSituation(playback));
  drawMark(playback);
  drawControls(playback);
  drawTimeline(playback);
  if (playback.run.isRaft) drawLogs(playback);
  drawClients(playback);
  drawMessages(playback);
  drawCluster(playback);
}

function startPlayer() {
  const { player, ...charts } = JSON.parse(document.getElementById('data')?.textContent ?? '');
  const playback = new Playback(readRecording(player, charts));
  const frame = part('frame');
  frame.classList.toggle('raft', playback.run.isRaft);
  frame.classList.toggle('large', playback.run.nodes.length > SMALL_CLUSTER);
  frame.classList.toggle('narrated', playback.run.lesson);
  // The style sheet reserves a row for each log, and takes the room from the verdict if need be.
  const logs = playback.run.isRaft ? playback.run.nodes.length : 0;
  document.documentElement.style.setProperty('--logs', String(logs));
  frame.hidden = false;
  drawKey(playback);
  fillStderr(charts.stderr);

  /** @type {number | undefined} the time of the last frame; undefined if none is scheduled */
  let lastFrame;
  const redraw = () => {
    drawPlayer(playback);
    if (!playback.playing || lastFrame !== undefined) return;
    lastFrame = performance.now();
    requestAnimationFrame(nextFrame);
  };
  const nextFrame = () => {
    const now = performance.now();
    if (playback.playing) playback.advance(Math.min(now - (lastFrame ?? now), MAX_FRAME));
    drawPlayer(playback);
    lastFrame = playback.playing ? now : undefined;
    if (playback.playing) requestAnimationFrame(nextFrame);
  };
  connectControls(playback, redraw);
  new ResizeObserver(redraw).observe(frame);
  if (playback.run.lesson) frame.focus({ preventScroll: true });
  redraw();
}

startPlayer();
