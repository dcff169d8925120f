/** Edits the text of a Raspberry Pi's `config.txt`. Bramble's lines are one block at its end, where they win. Pure. */
import type { PiInterfaces } from "../contract/settings.ts";

const begin = "# Begin of Bramble's BoardSettings";
const end = "# End of Bramble's BoardSettings";

/** `[all]` ends the owner's last filter. An empty `dtoverlay` ends the last overlay, which would take the parameters as its own. */
const preamble = ["[all]", "dtoverlay="];

/** The overlay comes last for the same reason. No line can take back an overlay of the owner. */
const switches: readonly { readonly name: keyof PiInterfaces; readonly on: string[]; readonly off: string[] }[] = [
  { name: "i2c", on: ["dtparam=i2c_arm=on"], off: ["dtparam=i2c_arm=off"] },
  { name: "spi", on: ["dtparam=spi=on"], off: ["dtparam=spi=off"] },
  {
    name: "serial",
    on: ["enable_uart=1", "[pi5]", "dtparam=uart0=on", "[all]"],
    off: ["enable_uart=0", "[pi5]", "dtparam=uart0=off", "[all]"],
  },
  { name: "oneWire", on: ["dtoverlay=w1-gpio"], off: [] },
];

export function hasOwnBlock(text: string): boolean {
  return text.includes(begin);
}

/** Interfaces that are not named stay as Bramble has set them before. Throws if somebody has removed the block's end. */
export function withInterfaces(text: string, interfaces: PiInterfaces): string {
  const newline = text.includes("\r\n") ? "\r\n" : "\n";
  const { others, own } = splitBlock(text);
  const lines = switches.flatMap(({ name, on, off }) => {
    const earlier = [on, off].find(([first]) => first !== undefined && own.includes(first)) ?? [];
    const wanted = interfaces[name];
    return wanted === undefined ? earlier : wanted ? on : off;
  });
  const separator = others === "" || others.endsWith("\n") ? "" : newline;
  return others + separator + [begin, ...preamble, ...lines, end, ""].join(newline);
}

function splitBlock(text: string): { readonly others: string; readonly own: readonly string[] } {
  const from = text.indexOf(begin);
  if (from === -1) return { others: text, own: [] };
  const to = text.indexOf(end, from);
  if (to === -1) throw new Error(`config.txt lacks the line "${end}": add it, or remove Bramble's lines`);
  const rest = text.slice(to + end.length).replace(/^[ \t]*\r?\n/, "");
  // The lines after the block applied to all models, and must go on doing so.
  const after = rest.trim() === "" ? "" : `[all]${text.includes("\r\n") ? "\r\n" : "\n"}${rest}`;
  return { others: text.slice(0, from) + after, own: text.slice(from, to).split(/\s*\n/) };
}
