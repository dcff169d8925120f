import type { RuntimeContainerSpec } from "#agent/ports/runtime.ts";

/** A container with nothing but what its image has, for tests and benchmarks to change. */
export const plainContainer: Omit<RuntimeContainerSpec, "name" | "image"> = {
  labels: {},
  command: undefined,
  args: undefined,
  env: [],
  workingDir: undefined,
  user: undefined,
  hostname: undefined,
  stdin: false,
  stdinOnce: false,
  tty: false,
  network: "own",
  ipc: "own",
  pid: "own",
  mounts: [],
  resources: {},
  security: {
    privileged: false,
    readOnlyRootFilesystem: false,
    noNewPrivileges: false,
    capabilitiesAdd: [],
    capabilitiesDrop: [],
    groups: [],
  },
};
