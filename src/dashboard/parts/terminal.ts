/** Opens an xterm.js terminal that fits its element and works under the Content Security Policy. */
import { FitAddon } from "@xterm/addon-fit";
import { Terminal } from "@xterm/xterm";
import { withAdoptedStyles } from "./adopted-styles.ts";
import { cssColour } from "./theme.ts";

export interface OpenTerminal {
  readonly columns: number;
  readonly rows: number;
  write(bytes: Uint8Array): void;
  focus(): void;
  onInput(listener: (text: string) => void): void;
  onResize(listener: (columns: number, rows: number) => void): void;
  /** Calls `listener` when F6 is pressed to leave the terminal. Tab cannot do that, as it goes to the program. */
  onLeave(listener: () => void): void;
  close(): void;
}

const scrollbackLines = 2_000;
export const leaveKey = "F6";

export function openTerminal(place: HTMLElement): OpenTerminal {
  const terminal = new Terminal({
    scrollback: scrollbackLines,
    fontSize: 13,
    fontFamily: "ui-monospace, SFMono-Regular, Menlo, Consolas, monospace",
    screenReaderMode: true,
    theme: { background: cssColour("--paper"), foreground: cssColour("--ink"), cursor: cssColour("--accent") },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  const styles = withAdoptedStyles(() => terminal.open(place));
  fit.fit();
  const resized = new ResizeObserver(() => fit.fit());
  resized.observe(place);
  return {
    get columns() {
      return terminal.cols;
    },
    get rows() {
      return terminal.rows;
    },
    write: (bytes) => terminal.write(bytes),
    focus: () => terminal.focus(),
    onInput: (listener) => {
      terminal.onData(listener);
    },
    onResize: (listener) => {
      terminal.onResize(({ cols, rows }) => listener(cols, rows));
    },
    onLeave: (listener) => {
      terminal.attachCustomKeyEventHandler(({ key, type }) => {
        if (key !== leaveKey) return true;
        if (type === "keydown") listener();
        return false;
      });
    },
    close: () => {
      resized.disconnect();
      terminal.dispose();
      styles.drop();
    },
  };
}
