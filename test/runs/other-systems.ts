/** The test files that run once more with the programs of other systems: those in which a program's version matters. */
import { otherSystem, ownSystem } from "#test/lab/lab-systems.ts";
import type { Project } from "./selection.ts";

interface AdapterFiles {
  readonly system: string;
  readonly engine?: "podman";
  readonly docker: readonly string[];
  readonly root: readonly string[];
}

const stable: AdapterFiles = {
  system: otherSystem,
  docker: [
    "src/{platform,capabilities/*/linux}/**/*.docker.test.ts",
    "src/agent/{pod-shim,pull-secret}.docker.test.ts",
  ],
  root: [
    "src/platform/nftables/*.root.test.ts",
    "src/capabilities/{names,monitoring}/linux/*.root.test.ts",
    "src/platform/host/network/{docker-forward-filter,lan-answers,policies,services}.root.test.ts",
    "src/platform/host/volumes/board-mounts.root.test.ts",
    "src/capabilities/ingress/linux/{ingress-proxy,paths}.root.test.ts",
    "src/capabilities/backups/linux/restic/*.root.test.ts",
  ],
};

/** Debian 12 and 13 have the same lego, and the same kind of image store. */
const testing: AdapterFiles = {
  system: "debian-testing",
  docker: ["src/**/*.docker.test.ts"],
  root: [...stable.root, "src/capabilities/ingress/linux/acme-authority.root.test.ts"],
};

const podman = (system: string, ...docker: readonly string[]): AdapterFiles => ({
  system,
  engine: "podman",
  docker,
  root: [],
});
const usual = [
  stable,
  podman(
    ownSystem,
    "src/platform/docker/docker-runtime.docker.test.ts",
    "src/capabilities/compose/linux/image-volumes.docker.test.ts",
    "src/capabilities/compose/linux/lasting-containers.docker.test.ts",
  ),
];
const long = [stable, testing, ...[ownSystem, otherSystem].map((system) => podman(system, "src/**/*.docker.test.ts"))];

/** Vitest's projects, and copies of `docker` and `root` for other systems, named as `root:debian-13` or `docker:debian-13-podman`. */
export function withOtherSystems<P extends Project>(projects: readonly P[], env = process.env): P[] {
  // A run that names its system or engine is for that one alone.
  if (env["BRAMBLE_TEST_SYSTEM"] || env["BRAMBLE_TEST_ENGINE"]) return [...projects];
  const others = env["BRAMBLE_TEST_LONG"] === "1" ? long : usual;
  const copies = others.flatMap(({ system, engine, ...files }) =>
    projects.flatMap((project) => {
      const { name } = project.test;
      if (name !== "docker" && name !== "root") return [];
      if (files[name].length === 0) return [];
      const own = {
        name: `${name}:${system}${engine === undefined ? "" : `-${engine}`}`,
        include: [...files[name]],
        env: { ...project.test.env, BRAMBLE_TEST_SYSTEM: system, BRAMBLE_TEST_ENGINE: engine ?? "" },
      };
      return [{ ...project, test: { ...project.test, ...own } }];
    }),
  );
  return [...projects, ...copies];
}
