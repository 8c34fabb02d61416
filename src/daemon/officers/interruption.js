// If the case changes or leaves by itself, the officer's next keys were meant for the screen before: a finding, Enter, or the rest
// of a note. So the page accepts no shortcut and no finding until the keyboard has rested. Then it gets the event `rested`.

const REST_MS = 1500;

let timer = 0;

export const isInterrupted = () => document.body.classList.contains('pending');

export function interrupt() {
  clearTimeout(timer);
  document.body.classList.add('pending');
  timer = setTimeout(() => {
    document.body.classList.remove('pending');
    dispatchEvent(new Event('rested'));
  }, REST_MS);
}
