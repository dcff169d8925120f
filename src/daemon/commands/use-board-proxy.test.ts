import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { configuredProxies } from "#platform/host/proxy-environment.ts";
import { useBoardProxy } from "./use-board-proxy.ts";

it.each([
  ["httpProxy: http://farm:s3#ret@proxy.example:3128", 1],
  ["metered: perhaps", 0],
])("a file with the mistake `%s` sets no proxy, and gives %i warnings", async (line, count) => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-board-proxy-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "config.yaml");
  await writeFile(path, `${line}\n`);
  const warnings: string[] = [];
  await useBoardProxy(path, (text) => warnings.push(text));
  const warning = `warning: no proxy is used, because ${path} has mistakes: see \`bramble config check\`\n`;
  expect(warnings).toEqual(Array.from({ length: count }, () => warning));
  expect(configuredProxies()).toBeUndefined();
});
