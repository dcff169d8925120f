import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { kubeconfigUser } from "./administrator.ts";
import { writeKubeconfig } from "./kubeconfig.ts";
import { openKubeconfigTarget } from "./rekey-kubeconfig.ts";

const place = { fleet: "home", server: "https://10.99.0.1:6443" };
const former = { caPem: "former CA", certificatePem: "former certificate", keyPem: "former key" };
const next = { caPem: "next CA", certificatePem: "next certificate", keyPem: "next key" };

async function laptopWith(text: string) {
  const dataDir = await mkdtemp(join(tmpdir(), "rekey-"));
  onTestFinished(() => rm(dataDir, { recursive: true }));
  const kubeconfig = join(dataDir, "config");
  await writeFile(kubeconfig, text);
  return { dataDir, kubeconfig };
}

it("replaces the credentials in a kubeconfig, and keeps the rest", async () => {
  const files = await laptopWith(`# mine\n${writeKubeconfig({ ...place, ...former })}`);
  await (await openKubeconfigTarget(files)).save(next);
  expect(await readFile(files.kubeconfig, "utf8")).toBe(`# mine\n${writeKubeconfig({ ...place, ...next })}`);
});

it("writes a new file beside a kubeconfig with a token, and names the same voters", async () => {
  const voters = [1, 2, 3].map((number) => ({ node: `b${number}`, server: `https://10.99.0.${number}:6443` }));
  const text = writeKubeconfig({ ...place, ...former, voters }).replace(/client-certificate-data.*\n.*/, "token: mine");
  const files = await laptopWith(text);
  const target = await openKubeconfigTarget(files);
  expect(target.isNewFile).toBe(true);
  await target.save(next);
  expect(await readFile(files.kubeconfig, "utf8")).toBe(text);
  expect(await kubeconfigUser(target.files)).toMatchObject({ ...place, ...next });
  expect(await readFile(target.path, "utf8")).toBe(writeKubeconfig({ ...place, ...next, voters }));
});

it("refuses before the rekey if the file could not be saved", async () => {
  const files = await laptopWith(writeKubeconfig({ ...place, ...former }));
  await mkdir(`${files.kubeconfig}.trial.new`);
  await expect(openKubeconfigTarget(files)).rejects.toThrow("the new kubeconfig could not be saved");
});
