/** Reports the board's Node whenever it has changed. */

import { isBoardResource } from "#api/board-resources.ts";
import type { Node } from "#api/kinds/node.ts";
import type { NodeCondition } from "#api/kinds/node-status.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { healthAnnotation, healthText } from "#api/rules/board-health.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import type { FaultCondition } from "#lib/parts/fault.ts";
import type { HealthTable } from "#lib/parts/health-table.ts";
import { sameJson } from "#lib/same-json.ts";
import { lacksDroppedAnnotation } from "#previous-release/contract/dropped-annotations.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import type { BoardSlice } from "../desired-state.ts";
import { type BoardNode, type BoardState, buildNode } from "./board-node.ts";
import type { NodeImages } from "./image-list.ts";

export interface NodeReporterOptions extends Pick<BoardState, "node" | "facts" | "address" | "version" | "upkeep"> {
  /** Labels for a new Node. Later, people can change them. */
  readonly firstLabels: Readonly<Record<string, string>> | undefined;
  readonly health: Pick<HealthTable, "rows">;
  readonly clock: Clock;
  readonly report: (item: ReportItem) => void;
}

export class NodeReporter {
  readonly #options: NodeReporterOptions;
  #registered: Node | undefined;
  #reported: BoardNode | undefined;
  #annotations: Readonly<Record<string, string>> = {};
  #engine: string | undefined;
  #images: NodeImages | undefined;
  #resources: BoardState["resources"];

  constructor(options: NodeReporterOptions) {
    this.#options = options;
  }

  /** The Node as last reported. Undefined until the engine has answered or is known to be down. */
  get reported(): BoardNode | undefined {
    return this.#reported;
  }

  /** Whether the Node has this condition, as it was last reported by this process or an earlier one. */
  has(condition: FaultCondition): boolean {
    return isConditionTrue(this.#conditions, condition);
  }

  sliceChanged({ isKnown, view }: BoardSlice): void {
    this.#registered = view.node(this.#options.node);
    // If a person deletes the Node of a connected board, the board creates it again.
    if (isKnown && this.#registered === undefined) this.#reported = undefined;
    this.update();
  }

  /** Reports the Node again on a new connection, if its last voter has not stored all of it. */
  restoreDropped(): void {
    if (lacksDroppedAnnotation(this.#registered, this.#annotations)) this.reportAgain();
  }

  /** Adds annotations to those of the Node. */
  annotate(annotations: Readonly<Record<string, string>>): void {
    this.#annotations = { ...this.#annotations, ...annotations };
    this.update();
  }

  /** Sets the engine and its version, such as `docker://20.10.24`. */
  setEngine(engine: string): void {
    this.#engine = engine;
    this.update();
  }

  setImages(images: NodeImages): void {
    this.#images = images;
    this.update();
  }

  /** Sets the extended resources. Until the first call, the Node keeps those that an earlier process reported. */
  setResources(resources: NonNullable<BoardState["resources"]>): void {
    if (sameJson(resources, this.#resources)) return;
    this.#resources = resources;
    this.update();
  }

  /** Reports the Node although it has not changed, because another machine has overwritten it. */
  reportAgain(): void {
    const { firstLabels, report } = this.#options;
    if (this.#reported === undefined) return;
    report({ type: "node", node: { ...this.#reported }, ...(firstLabels !== undefined && { firstLabels }) });
  }

  update(): void {
    const { health, clock } = this.#options;
    const { rows } = health;
    if (this.#engine === undefined && !rows.some(({ condition }) => condition === "Ready")) return;
    const { metadata, spec, status } = this.#registered ?? {};
    // A board that never had a fault needs no health annotation.
    if (rows.length > 0 || (this.#annotations[healthAnnotation] ?? metadata?.annotations?.[healthAnnotation]))
      this.#annotations = { ...this.#annotations, [healthAnnotation]: healthText(rows) };
    const state = {
      ...this.#options,
      podCidr: spec?.podCIDR,
      annotations: this.#annotations,
      engine: this.#engine ?? status?.nodeInfo.containerRuntimeVersion,
      health: rows,
      images: this.#images ?? status?.images,
      resources:
        this.#resources ??
        Object.fromEntries(Object.entries(status?.capacity ?? {}).filter(([name]) => isBoardResource(name))),
    };
    const next = buildNode(state, this.#conditions, epochMs(clock.now()));
    if (sameJson(next, this.#reported)) return;
    this.#reported = next;
    this.reportAgain();
  }

  get #conditions(): readonly NodeCondition[] {
    return (this.#reported ?? this.#registered)?.status.conditions ?? [];
  }
}
