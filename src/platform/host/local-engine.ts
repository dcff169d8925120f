import { isInstalled } from "./run-command.ts";

/** The program of this machine's container engine, if it has one. */
export function localEngine(): string | undefined {
  return ["docker", "podman"].find(isInstalled);
}
