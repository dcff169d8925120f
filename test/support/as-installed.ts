/**
 * Set-up of test files that do what boards do: the process gets the packaged service's umask, a time zone, a scratch
 * space, and the programs of the system that `BRAMBLE_TEST_SYSTEM` names.
 */
import { afterAll } from "vitest";
import { fetchSystem, ownSystem, pathWith } from "#test/lab/lab-systems.ts";
import { enterScratchSpace, removeAbandonedScratchSpaces } from "./scratch-space.ts";
import { serviceSetting, testTimeZone } from "./service-settings.ts";

await removeAbandonedScratchSpaces();
afterAll(enterScratchSpace());

const [umask = "0022"] = serviceSetting("UMask");
process.umask(Number.parseInt(umask, 8));
process.env["TZ"] = testTimeZone;

const system = process.env["BRAMBLE_TEST_SYSTEM"] || ownSystem;
await fetchSystem(system);
process.env["PATH"] = pathWith(system);
