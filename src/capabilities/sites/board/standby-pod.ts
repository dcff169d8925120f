/** A pod for which this board is the standby. Keeps its images on the board, and its reports until the fleet adopts it. */
import type { AgentContext } from "#agent/agent-context.ts";
import { EventRecorder } from "#agent/events/event-recorder.ts";
import { ReportQueue } from "#agent/link/report-queue.ts";
import { ImagePrefetch } from "#agent/pod/image-prefetch.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import type { ReportItem } from "#protocol/board-link.ts";
import type { StandbyReportEntry } from "../contract/standby-report.ts";

export type StandbyProblem = NonNullable<StandbyReportEntry["problem"]>;

export class StandbyPod {
  /** The context for the pod's worker. It starts the images that were fetched, without asking a voter or a registry. */
  readonly context: AgentContext;
  readonly #report: (item: ReportItem) => void;
  readonly #onChange: () => void;
  #prefetch: ImagePrefetch | undefined;
  /** Voters refuse reports about a pod of another board. Undefined once the pod is bound to this one. */
  #heldReports: ReportQueue | undefined = new ReportQueue();

  constructor(context: AgentContext, onChange: () => void) {
    const report = (item: ReportItem) => (this.#heldReports ? this.#heldReports.add(item) : context.report(item));
    this.context = {
      ...context,
      report,
      events: new EventRecorder(context.node, context.clock, report),
      savedImage: (reference) => {
        const { id, digest } = this.#prefetch?.images.get(reference) ?? {};
        return id === undefined ? undefined : { id, ...(digest !== undefined && { digest }) };
      },
    };
    this.#report = context.report;
    this.#onChange = onChange;
  }

  get imageIds(): readonly string[] {
    return this.#prefetch?.imageIds ?? [];
  }

  fetchImages(pod: Pod): void {
    const { savedImage: _, ...context } = this.context;
    this.#prefetch ??= new ImagePrefetch(context, undefined, this.#onChange);
    this.#prefetch.update([pod], true);
  }

  /** Forgets the images if somebody has removed one from the engine, so that they are fetched again. */
  async checkImages(): Promise<void> {
    const found = await Promise.all(this.imageIds.map((id) => this.context.runtime.image(id)));
    if (!found.includes(undefined)) return;
    this.end();
    this.#onChange();
  }

  findImageProblem(pod: Pod): StandbyProblem | undefined {
    const missing = imageUsesOf(pod).find(({ image }) => this.#prefetch?.images.has(image) !== true);
    if (missing === undefined) return undefined;
    const state = this.#prefetch?.state ?? "unknown";
    if (typeof state === "string" || state.reason === "Fetching")
      return { reason: "FetchingImage", message: `the image ${missing.image} is being fetched` };
    return { reason: "ImageMissing", message: `the image ${missing.image} cannot be fetched: ${state.message}` };
  }

  /** Sends what has happened to the pod on this board, and from now on each report at once. */
  releaseReports(): void {
    const held = this.#heldReports;
    this.#heldReports = undefined;
    for (let items = held?.take(); items !== undefined; items = held?.take()) {
      for (const item of items) this.#report(item);
      held?.acknowledge();
    }
  }

  end(): void {
    this.#prefetch?.end();
    this.#prefetch = undefined;
  }
}
