/** Finds the board's engine and its socket. The engine need not be running. */
import { existsSync, readlinkSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { type EngineName, engines, podmanSettingsPath } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";

/** Returns the container engine that is configured for this board. `root` is `/` except in tests. */
export function configuredEngine(root = "/"): EngineName {
  return existsSync(join(root, podmanSettingsPath)) ? "podman" : "docker";
}

/**
 * `DOCKER_HOST` if it names a Unix socket, and otherwise the socket of the engine that was chosen for the board. Throws
 * `UsageError` for any other `DOCKER_HOST`.
 */
export function engineSocketPath(env: Readonly<Record<string, string | undefined>>): string {
  const host = env["DOCKER_HOST"];
  if (host === undefined || host === "") return engines[configuredEngine()].socket;
  if (host.startsWith("unix://")) return host.slice("unix://".length);
  throw new UsageError(`DOCKER_HOST is ${host}, but only a local engine can run pods: set it to unix:///<path>`);
}

/** Detects the engine from its socket's name. Follows a symlink, as `podman-docker` links Docker's socket to Podman's. */
export function detectEngine(socketPath: string): EngineName {
  return basename(linkTarget(socketPath)) === basename(engines.podman.socket) ? "podman" : "docker";
}

/** The target of a symbolic link, or else the path itself. */
export function linkTarget(path: string): string {
  try {
    return resolve(dirname(path), readlinkSync(path));
  } catch {
    return path;
  }
}
