/** The owner of a fleet runs the demo. Commands without its kubeconfig still reach the real fleet. */
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect } from "vitest";
import { Visitor } from "#test/dashboard/running-demo.ts";
import type { Lab } from "../lab.ts";

export async function demoStory(lab: Lab): Promise<void> {
  await using visitor = await Visitor.open();
  const settings = await readFile(lab.kubeconfig, "utf8");
  const ownKubeconfig = join(visitor.home, ".kube/config");
  await mkdir(join(visitor.home, ".kube"));
  await writeFile(ownKubeconfig, settings);
  const listBoards = async (...options: string[]) =>
    (await visitor.bramble("get", "boards", "-o", "name", ...options)).out;

  const demo = await visitor.startDemo();
  expect(await listBoards("--kubeconfig", demo.kubeconfig)).toBe("node/pi-1\nnode/pi-2\nnode/pi-3\n");
  expect(await listBoards()).toBe("node/b1\nnode/b2\nnode/b3\n");

  expect(await demo.stop("SIGINT")).toMatchObject({ code: 0, err: "" });
  expect(await visitor.listFiles()).toEqual([".kube"]);
  expect(await readFile(ownKubeconfig, "utf8")).toBe(settings);
}
