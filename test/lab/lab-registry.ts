/** A registry on the first board of a lab, whose CA all boards trust. */
import { readFileSync } from "node:fs";
import { type DockerRegistry, startDockerRegistry } from "#test/support/docker-registry.ts";
import type { Lab } from "./lab.ts";
import { enterBoard } from "./lab-board.ts";
import { boardPaths } from "./lab-names.ts";

const port = 5000;

/** It holds the sample image as `farm/tool:1`. */
export async function startLabRegistry(lab: Lab): Promise<DockerRegistry> {
  const { record } = lab;
  const [first] = record.boards;
  if (first === undefined) throw new Error("a lab has a board");
  const registry = await startDockerRegistry({ address: first.address, port, prefix: enterBoard(record, first) });
  await trustRegistry(lab, registry);
  await registry.push(boardPaths(record.name, first.name).engineSocket, "bramble/hello:1", "farm/tool:1");
  return registry;
}

export async function trustRegistry({ record, on }: Lab, registry: DockerRegistry): Promise<void> {
  const ca = readFileSync(registry.caPath, "utf8");
  const certificates = `/etc/docker/certs.d/${registry.host}`;
  const trust = `mkdir -p ${certificates} && cat >${certificates}/ca.crt`;
  await Promise.all(record.boards.map(({ name }) => on(name)(["sh", "-c", trust], ca)));
}
