/**
 * Set-up of `.docker.test.ts` files, after `as-installed.ts`: each gets a private engine with one image, `busybox:test`. Files
 * run side by side, and an agent removes the containers that it does not know.
 */
import { afterAll } from "vitest";
import { importBusybox, startPrivateDocker } from "./private-docker.ts";

const engine = await startPrivateDocker();
afterAll(() => engine.stop());
await importBusybox(engine.socketPath, "busybox:test");
process.env["DOCKER_HOST"] = `unix://${engine.socketPath}`;
