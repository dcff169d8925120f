/**
 * The static pods of a board: those that it runs from manifests of its own, without the API. A manifest with a mistake
 * does not affect others, and its last good version stays in force.
 */
import type { Pod } from "#api/kinds/pod.ts";
import { type Clock, msUntilNextInterval } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import { sameJson } from "#lib/same-json.ts";
import type { Manifest, ManifestSource } from "../ports/manifests.ts";
import { type ChosenPods, choosePods, type ManifestWithPods } from "./choose-pods.ts";
import { type KeptManifests, readKeptManifests, writeKeptManifests } from "./kept-manifests.ts";
import { parseStaticPods } from "./manifest-pods.ts";

export interface StaticPodsOptions {
  readonly node: string;
  readonly dataDir: string;
  readonly sources: readonly ManifestSource[];
  readonly clock: Clock;
  readonly log: Logger;
  /** Called for each new problem with a manifest. */
  readonly onProblem: (message: string) => void;
  readonly onChange: () => void;
}

interface Accepted extends ManifestWithPods {
  readonly name: string;
  readonly documents: readonly unknown[];
}

export class StaticPods {
  readonly #options: StaticPodsOptions;
  /** The valid manifests, by the folder or URL of their source. */
  readonly #accepted = new Map<string, readonly Accepted[]>();
  /** The problems found in the last read of each source, by manifest path. */
  readonly #refused = new Map<string, ReadonlyMap<string, string>>();
  /** The error of each unreadable source, by its folder or URL. */
  readonly #unreadable = new Map<string, string>();
  #chosen: ChosenPods = { pods: new Map(), owners: new Map(), problems: new Map() };
  #problems: ReadonlyMap<string, string> = new Map();
  #kept: KeptManifests = { manifests: [], problems: [] };

  constructor(options: StaticPodsOptions) {
    this.#options = options;
  }

  /** The static pods to run, by uid. */
  get pods(): ReadonlyMap<string, Pod> {
    return this.#chosen.pods;
  }

  /** Loads the saved manifests and reads the local folders. Only after that may a missing static pod be terminated. */
  async load(signal: AbortSignal): Promise<void> {
    const { dataDir, sources, log } = this.#options;
    try {
      this.#kept = await readKeptManifests(dataDir);
    } catch (thrown) {
      log.warn("cannot read the saved manifests of static pods", { error: messageOf(thrown) });
    }
    for (const source of sources) {
      const own = this.#kept.manifests.filter(({ place }) => place === source.place);
      this.#parseManifests(source, own);
    }
    this.#updateChosenPods();
    for (const source of sources) if (source.type === "file") await this.#readSource(source, signal);
    if (sources.length === 0 && this.#kept.manifests.length > 0) await this.#saveManifests();
  }

  /** One part for each source, which polls that source. Run them after `load`. */
  get parts(): readonly Part[] {
    const { clock, sources, onChange } = this.#options;
    return sources.map((source) => {
      // Folders skip the first poll, because `load` has just read them.
      let isDue = source.type === "http";
      return {
        name: `static-pods-${source.type}`,
        failure: {
          reason: "StaticPodsFailed",
          message: `changes of the manifests in ${source.place} do not take effect`,
          remedy: "see journalctl -u bramble on the board",
          condition: "Degraded",
        },
        reconcile: async (_, signal) => {
          if (isDue && (await this.#readSource(source, signal))) onChange();
          isDue = true;
          return { againMs: msUntilNextInterval(clock, source.intervalMs) };
        },
      };
    });
  }

  /** Reads one source, and returns whether the set of pods has changed. Never throws. */
  async #readSource(source: ManifestSource, signal: AbortSignal): Promise<boolean> {
    try {
      this.#parseManifests(source, await source.read(signal));
      this.#unreadable.delete(source.place);
    } catch (thrown) {
      // Keeps the first error: a network outage causes several different ones, and each would be written to disk.
      const reason = this.#unreadable.getOrInsertComputed(source.place, () => messageOf(thrown));
      this.#refused.set(source.place, new Map([[source.place, reason]]));
    }
    if (signal.aborted) return false;
    const before = this.#chosen.pods;
    this.#updateChosenPods();
    await this.#saveManifests();
    return before.size !== this.pods.size || [...before.keys()].some((uid) => !this.pods.has(uid));
  }

  #parseManifests({ place, type }: ManifestSource, manifests: readonly Manifest[]): void {
    const before = this.#accepted.get(place) ?? [];
    const refused = new Map<string, string>();
    const accepted = manifests.flatMap(({ name, documents, problem }): readonly Accepted[] => {
      const path = name === "" ? place : `${place}/${name}`;
      const last = before.find((one) => one.name === name);
      try {
        if (documents === undefined) throw new Error(problem);
        if (last !== undefined && sameJson(last.documents, documents)) return [last];
        return [{ name, path, documents, pods: parseStaticPods(documents, { node: this.#options.node, type }) }];
      } catch (thrown) {
        const meanwhile = last === undefined ? "" : "; the pods of its last good version go on";
        refused.set(path, `${messageOf(thrown)}${meanwhile}`);
        return last === undefined ? [] : [last];
      }
    });
    this.#accepted.set(place, accepted);
    this.#refused.set(place, refused);
  }

  #updateChosenPods(): void {
    const { log, onProblem } = this.#options;
    this.#chosen = choosePods([...this.#accepted.values()].flat(), this.#chosen.owners);
    const refused = [...this.#refused.values()].flatMap((problems) => [...problems]);
    const problems = new Map([...this.#chosen.problems, ...refused]);
    for (const [path, reason] of problems) {
      if (this.#problems.get(path) === reason) continue;
      log.warn("a manifest of static pods has a problem", { manifest: path, reason });
      onProblem(`${path}: ${reason}`);
    }
    for (const path of this.#problems.keys())
      if (!problems.has(path)) log.info("a manifest of static pods is valid again", { manifest: path });
    this.#problems = problems;
  }

  /** Saves the manifests and their problems to disk, if they have changed. */
  async #saveManifests(): Promise<void> {
    const manifests = [...this.#accepted].flatMap(([place, accepted]) =>
      accepted.map(({ name, documents }) => ({ place, name, documents: [...documents] })),
    );
    const kept = { manifests, problems: Array.from(this.#problems, ([path, reason]) => ({ path, reason })) };
    if (sameJson(kept, this.#kept)) return;
    this.#kept = kept;
    try {
      await writeKeptManifests(this.#options.dataDir, kept);
    } catch (thrown) {
      this.#options.log.warn("cannot save the manifests of static pods", { error: messageOf(thrown) });
    }
  }
}
