/** Starts what pods consist of, a sandbox and a container each, by nothing but a board's engine. */
import { pauseImage } from "../../src/agent/pause-image/pause-name.ts";
import type { RuntimeContainerSpec } from "../../src/agent/ports.ts";
import { plainContainer } from "../../src/agent/testing/plain-container.ts";
import { inParallel } from "../../src/lib/in-parallel.ts";
import { dockerRuntime } from "../../src/platform/docker/docker-runtime.ts";
import { sampleImageName } from "../sample-image.ts";

/** As many as the agent starts at a time. */
const atOnce = 8;

/** Resolves with the milliseconds until all run, once all are gone again. */
export async function startPodsByEngine(socketPath: string, pods: number): Promise<number> {
  const engine = dockerRuntime(socketPath);
  const containers: string[] = [];
  const start = async (spec: RuntimeContainerSpec) => {
    const id = await engine.create(spec);
    containers.push(id);
    await engine.start(id);
    return id;
  };
  const begunAtMs = performance.now();
  try {
    await inParallel(Array(pods).keys(), atOnce, async (at) => {
      const sandbox = await start({ ...plainContainer, name: `bench-${at}-sandbox`, image: pauseImage });
      await start({
        ...plainContainer,
        name: `bench-${at}`,
        image: sampleImageName,
        network: { sandbox },
        ipc: { sandbox },
      });
    });
    return performance.now() - begunAtMs;
  } finally {
    await inParallel(containers, atOnce, (id) => engine.remove(id));
  }
}
