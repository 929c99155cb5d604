// Tells the server whether the user is here: away is some minutes without a hand on the page.

const AWAY_MS = 5 * 60_000;

export function followActivity(link) {
  let isActive = true;
  let touchedMs = Date.now();
  // The tab that was used last holds the socket, and speaks for all.
  const tell = () => link.isHolder && link.tell({ activity: { active: isActive } });
  function check() {
    if (isActive === Math.abs(Date.now() - touchedMs) < AWAY_MS) return;
    isActive = !isActive;
    tell();
  }
  for (const type of ["pointerdown", "pointermove", "keydown", "wheel", "focus"]) {
    addEventListener(
      type,
      () => {
        touchedMs = Date.now();
        check();
      },
      { passive: true },
    );
  }
  setInterval(check, 15_000);
  link.addEventListener("ready", tell);
}
