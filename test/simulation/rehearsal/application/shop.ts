/** A Compose project on the simulated stage: `web` with its uploads, beside `db` with its own claim. */
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { boardLabel } from "#api/volume-names.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { assert } from "#lib/assert.ts";
import type { Loose } from "#test/support/apiserver/test-api.ts";
import type { SimulatedStage } from "../fleet/simulated-stage.ts";
import { claimsPath, classesPath, storageClass, volumesPath } from "../manifests.ts";

const labels = { [composeProjectLabel]: "shop" };

interface Service {
  readonly claims: readonly string[];
  readonly board: string;
  /** Otherwise the board is only preferred. */
  readonly isPinned?: boolean;
  readonly claimAnnotations?: object;
  readonly isOutsideProject?: boolean;
}

export class Shop {
  readonly stage: SimulatedStage;

  private constructor(stage: SimulatedStage) {
    this.stage = stage;
  }

  static async open(stage: SimulatedStage, services: Readonly<Record<string, Service>>): Promise<Shop> {
    stage.upheavals.startLeaderPart("rollouts");
    await stage.create(classesPath, storageClass(stage, "plain"));
    const shop = new Shop(stage);
    for (const [name, service] of Object.entries(services)) await shop.#add(name, service);
    await stage.pass(stage.times.startMs);
    return shop;
  }

  async #add(name: string, { claims, board, isPinned, claimAnnotations, isOutsideProject }: Service): Promise<void> {
    const marks = isOutsideProject ? {} : { labels };
    for (const claim of claims)
      await this.stage.create(claimsPath("default"), {
        metadata: { name: claim, ...marks, annotations: claimAnnotations },
        spec: {
          storageClassName: "plain",
          accessModes: ["ReadWriteOnce"],
          resources: { requests: { storage: "10Mi" } },
        },
      });
    const preference = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [board] }] };
    const place = isPinned
      ? { nodeSelector: { "kubernetes.io/hostname": board } }
      : {
          affinity: {
            nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] },
          },
        };
    await this.stage.create("/apis/apps/v1/namespaces/default/deployments", {
      metadata: { name, ...marks },
      spec: {
        selector: { matchLabels: { app: name } },
        template: {
          metadata: { labels: { app: name } },
          spec: { ...this.stage.podSpec(name, claims, false), ...place },
        },
      },
    });
  }

  /** Returns what the command has printed. Throws if it fails. */
  async run(line: string): Promise<string> {
    const { isOk, text } = await this.stage.bramble(line);
    assert(isOk, `bramble ${line}: ${text}`);
    return text;
  }

  async locate(claim: string) {
    const { spec }: Loose = await this.stage.get(`${claimsPath("default")}/${claim}`);
    const volume = persistentVolumeResource.schema.parse(await this.stage.get(`${volumesPath}/${spec.volumeName}`));
    const board = volume.metadata.labels?.[boardLabel] ?? "";
    const path = join(this.stage.volumesOn(board, "card"), spec.volumeName);
    return { board, path, keepers: getCopyPlan(volume)?.keepers };
  }

  async boardsOf(...claims: readonly string[]): Promise<string[]> {
    const boards: string[] = [];
    for (const claim of claims) boards.push((await this.locate(claim)).board);
    return boards;
  }

  /** As a client of the claim's service does. */
  async addFile(claim: string, file: string): Promise<void> {
    writeFileSync(join((await this.locate(claim)).path, file), file);
  }

  /** Leaves out the files that the stage's application creates at its first start. */
  async listFiles(claim: string): Promise<string[]> {
    return readdirSync((await this.locate(claim)).path)
      .filter((file) => !/^w\d+$/.test(file))
      .sort();
  }

  /** The versions that the service has started with, in that order. */
  listStarts(service: string): number[] {
    return this.stage
      .observations()
      .flatMap((one) => (one.type === "start" && one.namespace === service ? [one.version ?? 0] : []));
  }

  async readUpdateData(service: string): Promise<Loose> {
    const state: Loose = await this.stage.get(
      `/apis/bramble.io/v1/namespaces/default/imageupdates/deployment.${service}`,
    );
    return state?.status.data ?? {};
  }
}
