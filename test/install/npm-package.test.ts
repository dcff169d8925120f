/** What `npm pack` takes along. That it works once installed is the affair of `npm.install.test.ts`, which takes minutes. */
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { architectures } from "#scripts/releasing/architectures.ts";
import { nodeRuntime } from "#scripts/releasing/node-runtime.ts";
import { makeNpmPackage } from "#scripts/releasing/npm-package.ts";
import packageJson from "../../package.json" with { type: "json" };

const repository = join(import.meta.dirname, "../..");
const packedSchema = z.tuple([z.object({ files: z.array(z.object({ path: z.string(), mode: z.int() })) })]);
const packageSchema = z.object({
  bin: z.object({ bramble: z.string() }),
  optionalDependencies: z.record(z.string(), z.string()),
});

it("the npm package holds the program, its page and no sources, and asks for the Node that it runs on", () => {
  const words = ["pack", "--dry-run", "--json", "--ignore-scripts"];
  const [{ files }] = packedSchema.parse(
    JSON.parse(execFileSync("npm", words, { cwd: repository, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] })),
  );
  const { bin, optionalDependencies } = packageSchema.parse(
    JSON.parse(readFileSync(join(repository, "package.json"), "utf8")),
  );
  const paths = files.map(({ path }) => path);
  expect(paths).toEqual(
    expect.arrayContaining([bin.bramble, "dist/bramble.cjs", "dist/bramble.parts", "dist/dashboard/index.html"]),
  );
  expect(files.find(({ path }) => path === bin.bramble)?.mode).toBe(0o755);
  expect(
    paths.filter(
      (path) =>
        !/^(dist\/(bramble\.(cjs|parts)|(dashboard|boards)\/)|scripts\/(bramble(\.cjs)?|(postinstall|check-node|own-node)\.cjs)$|[^/]+$)/.test(
          path,
        ),
    ),
  ).toEqual([]);
  expect(optionalDependencies).toHaveProperty("node");
});

it("a release's package asks only for Node and LevelDB, and runs without them", { timeout: 120_000 }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), "bramble-npm-package-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  execFileSync("tar", ["-xzf", await makeNpmPackage(join(cwd, "packing"), cwd)], { cwd });
  const manifest = JSON.parse(readFileSync(join(cwd, "package/package.json"), "utf8"));
  const asked = { ...manifest.dependencies, ...manifest.optionalDependencies, ...manifest.devDependencies };
  expect(Object.keys(asked)).toEqual(["classic-level", "node"]);
  const command = join(cwd, "package", manifest.bin.bramble);
  expect(execFileSync(process.execPath, [command, "version"], { encoding: "utf8" })).toMatch(/^bramble \d/);
});

/** Returns a folder for the boards' Node, in which the script `npm` takes the place of npm. */
function makeToolsWith(npm: string): string {
  const tools = mkdtempSync(join(tmpdir(), "bramble-npm-package-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(tools, { recursive: true });
  });
  writeFileSync(join(tools, "npm-cli.js"), npm);
  vi.stubEnv("npm_execpath", join(tools, "npm-cli.js"));
  return tools;
}

it.each([
  [
    'console.error("npm error code ECONNRESET\\nnpm error network"); process.exit(1)',
    "could not be downloaded (ECONNRESET)",
  ],
  [
    'require("node:fs").writeFileSync(process.argv[3].replace("@", "-") + ".tgz", "cut")',
    "is damaged, or is not the pinned one",
  ],
])("a broken download of a board's Node is named, and nothing of it is kept: %#", async (npm, message) => {
  const tools = makeToolsWith(npm);
  for (const architecture of architectures) await expect(nodeRuntime(architecture, tools)).rejects.toThrow(message);
  expect(readdirSync(tools)).toEqual(["npm-cli.js"]);
});

it("two builds may fetch a board's Node at the same time", async () => {
  const served = mkdtempSync(join(tmpdir(), "bramble-npm-package-"));
  onTestFinished(() => rmSync(served, { recursive: true }));
  mkdirSync(join(served, "package/bin"), { recursive: true });
  for (const name of ["bin/node", "LICENSE"]) writeFileSync(join(served, "package", name), name);
  const archive = join(served, "node.tgz");
  execFileSync("tar", ["-czf", archive, "package"], { cwd: served });
  const tools = makeToolsWith(
    `require("node:fs").copyFileSync(${JSON.stringify(archive)}, process.argv[3].replace("@", "-") + ".tgz")`,
  );
  const nodeIntegrity = {
    [packageJson.optionalDependencies.node]: `sha512-${hash("sha512", readFileSync(archive), "base64")}`,
  };
  const twice = [...architectures, ...architectures];
  const runtimes = await Promise.all(twice.map((each) => nodeRuntime({ ...each, nodeIntegrity }, tools)));
  expect(runtimes.map(({ program }) => readFileSync(program, "utf8"))).toEqual(twice.map(() => "bin/node"));
});
