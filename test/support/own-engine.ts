/**
 * Set-up of `.docker.test.ts` files, after `as-installed.ts`: each gets a private engine with one image, `busybox:test`. Files
 * run side by side, and an agent removes the containers that it does not know.
 */
import { afterAll } from "vitest";
import { importBusybox } from "./private-docker.ts";
import { startPrivateEngine } from "./private-engine.ts";

const engine = await startPrivateEngine();
afterAll(() => engine.stop());
await importBusybox(engine.socketPath, "busybox:test");
process.env["DOCKER_HOST"] = `unix://${engine.socketPath}`;
