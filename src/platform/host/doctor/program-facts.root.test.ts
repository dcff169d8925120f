import { expect, it } from "vitest";
import { classifyVersion, programs } from "#doctor/programs.ts";
import { directoryRoot } from "./directory-root.ts";
import { readInstalledPrograms } from "./program-facts.ts";

it("reads the versions of the real programs, and none of them is too old", async () => {
  const installed = await readInstalledPrograms(directoryRoot("/"), process.env["PATH"] ?? "");
  for (const { name, versions } of programs) {
    // Debian's lego 4.9 calls its version "dev".
    if (versions?.asked === undefined || name === "lego") continue;
    const version = installed[name]?.version ?? "";
    expect(version, name).toMatch(/^\d+\.\d+/);
    expect(classifyVersion(version, versions), name).not.toBe("older");
  }
});
