/** A voter with a registry, and metered boards that are each a site of their own. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runLongCommand } from "#platform/host/run-command.ts";
import type { Lab } from "#test/lab/lab.ts";
import { brambleProgram, enterBoard } from "#test/lab/lab-board.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { startLabRegistry } from "#test/lab/lab-registry.ts";
import { sampleWorkload } from "#test/lab/sample-manifests.ts";
import { dockerArchive, type MadeImage } from "#test/support/capabilities/images/board/made-image.ts";
import { type DockerRegistry, registryPassword } from "#test/support/docker-registry.ts";
import type { LabShape } from "../on-lab.ts";

/** The boards of the sites `s1` and on. */
export const siteEngines = { Docker: "b2", "Docker with containerd's store": "b3", Podman: "b4" } as const;

export function shapeOfSites(sites: number): LabShape {
  const boards = Object.values(siteEngines).slice(0, sites);
  return {
    boards: 1 + sites,
    voters: 1,
    sites,
    runOptions: Object.fromEntries(boards.map((board) => [board, ["--metered"]])),
    ...(sites > 1 && { systems: ["b3=debian-testing"], engines: ["b4=podman"] }),
  };
}

export class SiteFleet implements AsyncDisposable {
  readonly #lab: Lab;
  readonly #directory: string;
  readonly #registry: DockerRegistry;

  private constructor(lab: Lab, directory: string, registry: DockerRegistry) {
    this.#lab = lab;
    this.#directory = directory;
    this.#registry = registry;
  }

  static async start(lab: Lab, directory: string): Promise<SiteFleet> {
    const registry = await startLabRegistry(lab);
    const auth = Buffer.from(`farm:${registryPassword}`).toString("base64");
    const config = JSON.stringify({ auths: { [registry.host]: { auth } } });
    for (const { name } of lab.record.boards) await lab.on(name)(["sh", "-c", "cat >/etc/docker/config.json"], config);
    const secret = ["--type=kubernetes.io/dockerconfigjson", `--from-literal=.dockerconfigjson=${config}`];
    await lab.kubectl(["create", "secret", "generic", "farm", ...secret]);
    return new SiteFleet(lab, directory, registry);
  }

  /** The IP bytes of each site's uplink during the work, in both directions and for all purposes. */
  async measureUplinks(work: () => Promise<unknown>): Promise<readonly number[]> {
    const read = () =>
      Promise.all(
        this.#lab.record.sites.map(async (site) => {
          const { sent, received } = await this.#lab.bytes(site);
          return sent + received;
        }),
      );
    const before = await read();
    await work();
    return (await read()).map((bytes, at) => bytes - (before[at] ?? 0));
  }

  async bramble(...words: readonly string[]): Promise<void> {
    await runLongCommand([brambleProgram, ...words, "--kubeconfig", this.#lab.kubeconfig]);
  }

  async load(image: MadeImage, name: string): Promise<void> {
    const path = join(this.#directory, "image.tar");
    writeFileSync(path, await dockerArchive(image, name));
    await this.bramble("image", "load", path, "--board", "b1");
  }

  /** Returns the image's full name. */
  async push(image: MadeImage, name: string): Promise<string> {
    await this.#registry.upload(image, name);
    return `${this.#registry.host}/${name}`;
  }

  /** Resolves when the boards of all sites run the image. */
  async run(app: string, image: string): Promise<void> {
    const atSite = [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "NotIn", values: ["b1"] }] }];
    const affinity = {
      nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: atSite } },
    };
    const pod = { affinity, imagePullSecrets: [{ name: "farm" }] };
    const workload = sampleWorkload("DaemonSet", app, { container: { image }, pod });
    await this.#lab.kubectl(["apply", "--validate=false", "-f", "-"], JSON.stringify(workload));
    await this.bramble("rollout", "status", `daemonset/${app}`, "--timeout=30m");
  }

  /** `docker pull` at each site. The image is removed again. */
  async pullByEngines(image: string): Promise<void> {
    const { record } = this.#lab;
    const pull = async (board: string) => {
      const docker = ["env", ...enterBoard(record, boardNamed(record, board)), "docker"] as const;
      await runLongCommand([...docker, "--config", "/etc/docker", "pull", "--quiet", image]);
      await runLongCommand([...docker, "rmi", image]);
    };
    await Promise.all(record.boards.slice(1).map(({ name }) => pull(name)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#registry.stop();
  }
}
