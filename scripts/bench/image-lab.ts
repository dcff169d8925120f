/** A lab with Debian's docker-registry at the far end of its uplink, for the benchmarks of images. */

import { runLongCommand } from "#platform/host/run-command.ts";
import { type Lab, upLab } from "#test/lab/lab.ts";
import { enterBoard } from "#test/lab/lab-board.ts";
import { boardNamed } from "#test/lab/lab-record.ts";
import { trustRegistry } from "#test/lab/lab-registry.ts";
import { type LabUplink, layUplink } from "#test/lab/lab-uplink.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import {
  file,
  type MadeImage,
  makeImage,
  noise,
  shellLayer,
} from "#test/support/capabilities/images/board/made-image.ts";
import { type DockerRegistry, registryPassword, startDockerRegistry } from "#test/support/docker-registry.ts";
import { leaves } from "./leftovers.ts";
import { benchLab } from "./on-lab.ts";

export const stores = { classic: "debian-12", containerd: "debian-testing" } as const;

export interface ImageLab extends AsyncDisposable {
  readonly lab: Lab;
  readonly uplink: LabUplink;
  readonly registry: DockerRegistry;
  /** With the credentials for the registry. */
  readonly dockerConfig: string;
  /** `docker pull` on the board. */
  pullByEngine(board: string, image: string, secondsMax?: number): Promise<unknown>;
  /** Resolves when a pod of the image is ready on each of these boards. */
  run(name: string, image: string, boards: readonly string[]): Promise<void>;
}

export async function upImageLab(boards: number, systems: readonly string[], bramble: boolean): Promise<ImageLab> {
  const name = `${benchLab}-images`;
  await removeLab(name);
  const forgetLab = leaves(() => removeLab(name));
  const lab = await upLab({ name, boards, voters: 1, bramble, systems, hasRegistry: true, empty: true, say: () => {} });
  const uplink = await layUplink(lab.record);
  const registry = await startDockerRegistry({ ...uplink, port: 5000 });
  const forgetRegistry = leaves(registry.stop);
  await trustRegistry(lab, registry);
  const auths = { [registry.host]: { auth: Buffer.from(`farm:${registryPassword}`).toString("base64") } };
  const config = JSON.stringify({ auths });
  for (const board of lab.record.boards) await lab.on(board.name)(["sh", "-c", "cat >/etc/docker/config.json"], config);
  const secret = ["--type=kubernetes.io/dockerconfigjson", `--from-literal=.dockerconfigjson=${config}`];
  if (bramble) await lab.kubectl(["create", "secret", "generic", "farm", ...secret]);
  return {
    lab,
    uplink,
    registry,
    dockerConfig: config,
    pullByEngine: (board, image, secondsMax = 1_200) =>
      runLongCommand([
        "env",
        ...enterBoard(lab.record, boardNamed(lab.record, board)),
        ...[
          "timeout",
          `${secondsMax}`,
          "docker",
          "--config",
          "/etc/docker",
          "pull",
          "--quiet",
          `${registry.host}/${image}`,
        ],
      ]),
    async run(app, image, names) {
      const terms = [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: names }] }];
      const pod = {
        containers: [{ name: "main", image: `${registry.host}/${image}` }],
        imagePullSecrets: [{ name: "farm" }],
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } } },
      };
      const spec = { selector: { matchLabels: { app } }, template: { metadata: { labels: { app } }, spec: pod } };
      await lab.kubectl(
        ["create", "-f", "-"],
        JSON.stringify({ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: app }, spec }),
      );
      await lab.kubectl(["rollout", "status", `daemonset/${app}`, "--timeout=900s"]);
    },
    async [Symbol.asyncDispose]() {
      await registry.stop();
      await removeLab(name);
      forgetRegistry();
      forgetLab();
    },
  };
}

/** Of an image's size, as in most images: the system, a runtime, libraries, and the application. */
const layerShares = [0.35, 0.3, 0.2, 0.1, 0.05];
const fileBytes = 100_000;

/**
 * Of files that no compression shortens, so that unpacking costs an engine the least. Its versions share the lowest layer,
 * and have their number in `/version`.
 */
export function imageOf(seed: string, bytes: number, version = 1): Promise<MadeImage> {
  const layers = layerShares.map((share, layer) => {
    const content = noise(`${seed} ${layer} ${layer === 0 ? "" : version}`, bytes * share);
    return Array.from({ length: Math.ceil(content.length / fileBytes) }, (_, at) =>
      file(`${layer}-${at}`, content.subarray(at * fileBytes, (at + 1) * fileBytes)),
    );
  });
  layers.at(-1)?.push(file("version", `${version}\n`));
  const [lowest = [], ...others] = layers;
  return makeImage([[...shellLayer(), ...lowest], ...others], undefined, 0);
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return (performance.now() - startMs) / 1_000;
}
