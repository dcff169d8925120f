/** Gives a project's `.docker.test.ts` files one private engine, of the project's system, with one image: `busybox:test`. */
import type { TestProject } from "vitest/node";
import { fetchSystem, ownSystem, pathWith } from "../lab/lab-systems.ts";
import { importBusybox, startPrivateDocker } from "./private-docker.ts";

declare module "vitest" {
  interface ProvidedContext {
    dockerHost: string | undefined;
  }
}

export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const system = project.config.env?.["BRAMBLE_TEST_SYSTEM"] || process.env["BRAMBLE_TEST_SYSTEM"] || ownSystem;
  await fetchSystem(system);
  const engine = await startPrivateDocker(pathWith(system));
  await importBusybox(engine.socketPath, "busybox:test");
  project.provide("dockerHost", `unix://${engine.socketPath}`);
  return () => engine.stop();
}
