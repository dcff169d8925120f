import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import packageJson from "../../package.json" with { type: "json" };

it("the changelog begins with the program's version", () => {
  const changelog = readFileSync(new URL("../../CHANGELOG.md", import.meta.url), "utf8");
  expect(/^## (.*)$/m.exec(changelog)?.[1]).toBe(packageJson.version);
});
