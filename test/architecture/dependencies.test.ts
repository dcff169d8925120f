/** The program contains its libraries, so an installation fetches none of them again. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { z } from "zod";
import { findShippedPackages } from "#scripts/releasing/components.ts";
import packageJson from "../../package.json" with { type: "json" };

const lockSchema = z.object({
  packages: z.record(z.string(), z.object({ resolved: z.string().optional() })),
});
const lockText = readFileSync(new URL("../../package-lock.json", import.meta.url), "utf8");
const { packages } = lockSchema.parse(JSON.parse(lockText));

it("only Node and LevelDB's native part are installed, and every library that ships is locked", {
  timeout: 300_000,
}, async () => {
  expect(packageJson).not.toHaveProperty("dependencies");
  expect(Object.keys(packageJson.optionalDependencies)).toEqual(["classic-level", "node"]);
  expect((await findShippedPackages()).filter((directory) => packages[directory] === undefined)).toEqual([]);
});

it("the lock file names no registry: write it with npm's --omit-lockfile-registry-resolved", () => {
  expect(Object.values(packages).flatMap(({ resolved }) => resolved ?? [])).toEqual([]);
});
