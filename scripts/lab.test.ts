import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { parseOffsetMs } from "#test/lab/lab-clocks.ts";
import { chooseSystems, ownSystem } from "#test/lab/lab-systems.ts";

it("takes a lab's name before the verb, too", () => {
  const program = [join(import.meta.dirname, "lab.ts"), "--name", "no-such-lab", "kubeconfig"];
  const { status, stderr } = spawnSync(process.execPath, program, { encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("There is no lab 'no-such-lab'") });
});

const boards = ["b1", "b2", "b3"];

it.each([
  [[], [ownSystem, ownSystem, ownSystem]],
  [["b2=debian-testing"], [ownSystem, "debian-testing", ownSystem]],
  [
    ["b1,b3=debian-12", "debian-13"],
    ["debian-12", "debian-13", "debian-12"],
  ],
])("with --system %j gives boards the systems %j", (choices, systems) => {
  expect([...chooseSystems(boards, choices).values()]).toEqual(systems);
});

it.each([
  ["trixie", "There is no system 'trixie': choose one of debian-12, debian-13, debian-testing"],
  ["b2=", "There is no system ''"],
  ["b2,b4=debian-13", "names no board of this lab: it has b1, b2, b3"],
])("refuses --system %s", (choice, message) => {
  expect(() => chooseSystems(boards, [choice])).toThrow(message);
});

it.each([
  ["0", 0],
  ["-1h30m", -5_400_000],
  ["+30d", 2_592_000_000],
])("reads the clock's offset %s", (text, offsetMs) => {
  expect(parseOffsetMs(text)).toBe(offsetMs);
});

it.each([
  ["1h", "'1h' is no offset: use a sign"],
  ["-5", "'-5' is no offset"],
  ["+14mo", "'+14mo' is no offset"],
  ["", "'' is no offset"],
  ["-9001d", "at most 9000d"],
])("refuses the clock's offset '%s'", (text, message) => {
  expect(() => parseOffsetMs(text)).toThrow(message);
});
