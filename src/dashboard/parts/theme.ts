/** Light, dark or the system's colours; the browser remembers the choice. */
import { effect, signal } from "@preact/signals";

export const themes = ["system", "light", "dark"] as const;
export type Theme = (typeof themes)[number];

const kept = "bramble.theme";

export const theme = signal<Theme>(themes.find((each) => each === localStorage.getItem(kept)) ?? "system");
/** A counter that changes with the theme, so that charts and terminals can redraw themselves. */
export const paint = signal(0);

effect(() => {
  localStorage.setItem(kept, theme.value);
  document.documentElement.dataset["theme"] = theme.value;
  paint.value = paint.peek() + 1;
});
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
  paint.value += 1;
});

/** Returns the current colour of a CSS custom property. */
export function cssColour(name: string): string {
  return resolveColour(`var(${name})`);
}

/** Resolves a colour on a temporary element, because browsers evaluate `light-dark()` only where it is used. */
function resolveColour(value: string): string {
  const probe = document.createElement("span");
  probe.style.color = value;
  document.body.append(probe);
  const computed = getComputedStyle(probe).color;
  probe.remove();
  return computed;
}
