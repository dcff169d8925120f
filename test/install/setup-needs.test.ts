/** Each purpose of `scripts/setup` asks for its own packages only. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

const scripts = join(import.meta.dirname, "../../scripts");
const setup = (...words: string[]) => execFileSync(join(scripts, "setup"), words, { encoding: "utf8" });
const packagesOf = (purpose: string) => setup(purpose, "--list").trim().split("\n");
const found = (text: string, pattern: RegExp) => Array.from(text.matchAll(pattern), ([, name]) => name).sort();
const textOf = (script: string) => readFileSync(join(scripts, script), "utf8");

const ofBoards = ["docker.io", "containerd", "nftables", "wireguard-tools", "unbound"];
const ofLabs = ["haproxy", "restic", "python3"];
const ofTests = ["chromium-headless-shell", "postgresql", "mosquitto", "openssh-server", "shellcheck", "podman"];

it.each([
  { script: "release", has: ["qemu-user"], lacks: [...ofBoards, ...ofLabs, ...ofTests] },
  { script: "build-image", has: ["mmdebstrap"], lacks: ["qemu-system-arm", ...ofBoards, ...ofLabs, ...ofTests] },
  { script: "quickstart", has: ofBoards, lacks: [...ofLabs, ...ofTests] },
  { script: "lab", has: [...ofBoards, ...ofLabs], lacks: ofTests },
])("scripts/$script sets up only what it needs", ({ script, has, lacks }) => {
  const packages = found(textOf(script), /scripts\/setup"? (\w+)/g).flatMap((purpose = "") => packagesOf(purpose));
  expect(packages).toEqual(expect.arrayContaining(has));
  expect(packages.filter((name) => lacks.includes(name))).toEqual([]);
});

it("the checks need only npm and Node's library, and the unit tests no engine", () => {
  expect(packagesOf("check")).toEqual(["npm", "libatomic1"]);
  expect(packagesOf("unit").filter((name) => ofBoards.includes(name))).toEqual([]);
});

it("the tests get the packages of the unit tests and of a lab", () => {
  expect(packagesOf("test")).toEqual(expect.arrayContaining([...packagesOf("unit"), ...packagesOf("lab"), ...ofTests]));
});

it("the help names every purpose, and each has packages", () => {
  const purposes = found(textOf("needs.sh"), /^for_(\w+)\(/gm);
  expect(found(setup("--help"), /^ {2}scripts\/setup (\w+)/gm)).toEqual(purposes);
  for (const purpose of purposes) expect(setup(`${purpose}`, "--list")).not.toBe("");
});
