/** The import rules that `scripts/check` applies are those of ARCHITECTURE.md, and they really bite. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { layers, rooms, sides } from "../../dependency-cruiser.config.mjs";

const root = join(import.meta.dirname, "../..");

describe("the room map", { timeout: 120_000 }, () => {
  it("is what ARCHITECTURE.md says", () => {
    const table = readFileSync(join(root, "ARCHITECTURE.md"), "utf8");
    const rows = [...table.matchAll(/^\| `([a-z-]+)` \|[^|]*\| ([^|]*) \|$/gm)];
    const told = Object.fromEntries(
      rows.map(([, room = "", imports = ""]) => [room, [...imports.matchAll(/`([a-z-]+)`/g)].map((match) => match[1])]),
    );
    const { platform, migrations, "previous-release": previous, daemon, ...ruled } = told;
    expect([platform, migrations, previous, daemon]).not.toContain(undefined);
    expect(ruled).toEqual(rooms);
  });

  it("has the sides that ARCHITECTURE.md says", () => {
    const table = readFileSync(join(root, "ARCHITECTURE.md"), "utf8");
    const { linux: _, ...ruled } = sides;
    for (const [side, allowed] of Object.entries(ruled)) {
      const [, imports = ""] = new RegExp(`^\\| ${side} \\|[^|]*\\| ([^|]*) \\|$`, "m").exec(table) ?? [];
      const told = Array.from(imports.matchAll(/`([a-z-]+)`/g), ([, room]) => room);
      expect(["lib", "api", "api-machinery", "protocol", ...told], side).toEqual(allowed);
    }
  });

  it("has the layers that ARCHITECTURE.md draws", () => {
    const drawing = readFileSync(join(root, "ARCHITECTURE.md"), "utf8");
    const drawn = Array.from(drawing.matchAll(/^\d │ ([a-z -]+)/gm), ([, names = ""]) => names.trim().split(/ +/));
    expect(drawn.toReversed()).toEqual(layers);
  });

  it("is enforced: a room that reaches up is named, with the rule it broke", async () => {
    const fixture = join(root, "test/fixtures/bad-imports");
    const config = join(root, "dependency-cruiser.config.mjs");
    const { status, stdout: text } = spawnSync(
      join(root, "node_modules/.bin/depcruise"),
      ["--config", config, "--output-type", "err-long", "src"],
      { cwd: fixture, encoding: "utf8" },
    );
    expect(status).not.toBe(0);
    expect(text).toContain("raft-imports");
    expect(text).toContain("apiserver-builtins");
    expect(text).toContain("no-type-cycles");
    expect(text).toMatch(/layer-\d-imports: src\/capabilities\/volumes\//);
    expect(text).toContain("capabilities-have-layers: src/capabilities/unknown/");
  });
});
