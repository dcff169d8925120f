import { expect, it } from "vitest";
import { withInterfaces } from "./boot-config.ts";

const block = (...lines: string[]) =>
  ["# Begin of Bramble's BoardSettings", "[all]", "dtoverlay=", ...lines, "# End of Bramble's BoardSettings\n"].join(
    "\n",
  );

it.each([
  ["nothing", "", ""],
  ["a last filter and overlay", "[pi4]\ndtoverlay=vc4-kms-v3d\n", ""],
  ["an include and the contrary", "include extra.txt\ndtparam=i2c_arm=off\n", ""],
  ["no final newline", "arm_boost=1", "\n"],
  ["a BOM", "\u00ef\u00bb\u00bfarm_boost=1\n", ""],
])("a config.txt with %s keeps every byte", (_, text, separator) => {
  const edited = withInterfaces(text, { i2c: true });
  expect(edited).toBe(text + separator + block("dtparam=i2c_arm=on"));
  expect(withInterfaces(edited, { i2c: true })).toBe(edited);
});

it("keeps CRLF", () => {
  const edited = withInterfaces(withInterfaces("a=1\r\n", { spi: false }), { i2c: true });
  expect(edited).toBe(`a=1\n${block("dtparam=i2c_arm=on", "dtparam=spi=off")}`.replaceAll("\n", "\r\n"));
});

it("keeps interfaces that are no longer named, and the owner's later lines for all models", () => {
  const text = `[pi5]\na=1\n${block("dtparam=spi=on", "dtoverlay=w1-gpio")}b=2\n`;
  expect(withInterfaces(text, { oneWire: false })).toBe(`[pi5]\na=1\n[all]\nb=2\n${block("dtparam=spi=on")}`);
});

it("refuses a block without its end", () => {
  expect(() => withInterfaces("# Begin of Bramble's BoardSettings\na=1\n", { i2c: true })).toThrow("lacks the line");
});
