/** Asks a registry whether one container's tag has moved, and whether higher tags exist. */

import type { RegistryReader, RootManifest } from "#capabilities/images/contract/registry-reader.ts";
import { contentVersion } from "#lib/content-version.ts";
import {
  choosePattern,
  createTagFilter,
  findHigherTags,
  type HigherTag,
  widenPattern,
} from "../contract/tag-versions.ts";
import { updateTagsAnnotation } from "../contract/update-settings.ts";
import { describeOlderBuilds, isFarOlder, isRealDate, type OlderBuild } from "./build-dates.ts";
import type { FoundImage, LookResult } from "./plan.ts";

interface LookQuestion {
  readonly tag: string;
  /** The digest of the build that runs, if it is known. */
  readonly running: string | undefined;
  readonly pattern: string | undefined;
  /** The architectures of the boards that may run the workload. */
  readonly architectures: readonly string[];
  /** Tags that wait for their minimum age. They stay candidates, or frequent releases would never get old enough. */
  readonly waitingTags: readonly string[];
  wasTried(image: FoundImage): boolean;
  /** Gets the result for the container's own tag, which still counts if the look for higher tags fails. */
  onOwnTag(result: LookResult): void;
}

type Builds = ReadonlyMap<string, string>;

/** How many tags of one level are examined, from the highest down, until one of them can be taken. */
const tagsPerLevelMax = 5;
/** More than one look needs. It bounds the memory while looks keep failing. */
const answersMax = 100;

/** Remembers the answers that the last look has used, because registries count reading a manifest as a pull. */
class Answers<T> {
  #known = new Map<string, { readonly value: T }>();
  #used = new Map<string, { readonly value: T }>();

  async get(key: string, ask: () => Promise<T>): Promise<T> {
    const answer = this.#used.get(key) ?? this.#known.get(key) ?? { value: await ask() };
    if (this.#used.size >= answersMax) this.forgetUnused();
    this.#used.set(key, answer);
    return answer.value;
  }

  forgetUnused(): void {
    this.#known = this.#used;
    this.#used = new Map();
  }
}

/** Looks for one container. */
export class ImageLookout {
  readonly #builds = new Answers<Builds>();
  readonly #dates = new Answers<number | undefined>();

  /** Rejects if the registry does not answer, or refuses a request. */
  async look(reader: RegistryReader, question: LookQuestion, signal: AbortSignal): Promise<LookResult> {
    const { tag, running, architectures } = question;
    const readBuilds = (root: RootManifest | undefined) => this.#readBuilds(reader, root, architectures, signal);
    const own = await reader.find(tag, signal);
    const hasMoved = running !== undefined && running !== own?.digest;
    const ownBuilds = await readBuilds(own);
    const runningRoot = hasMoved ? await reader.find(running, signal) : own;
    const runningBuilds = await readBuilds(runningRoot);
    // An update need not run on boards for which the current image has no build either.
    const served = architectures.filter((each) => ownBuilds.has(each) || runningBuilds.has(each));
    const needed = served.length === 0 ? architectures : served;
    const readDate = (root: RootManifest | undefined) => this.#readDate(reader, root, architectures, signal);
    const older: OlderBuild[] = [];
    const examine = async (candidate: HigherTag, root: RootManifest): Promise<FoundImage | "older"> => {
      // If the registry has dropped the running build, the present build of its tag stands in.
      const runningMs = await readDate(runningRoot ?? own);
      const createdMs = isRealDate(runningMs) ? await readDate(root) : undefined;
      if (isRealDate(runningMs) && isRealDate(createdMs) && isFarOlder(createdMs, runningMs)) {
        older.push({ tag: candidate.tag, createdMs, runningMs });
        return "older";
      }
      const builds = await readBuilds(root);
      const lacks = needed.filter((each) => !builds.has(each));
      const build = contentVersion(needed.length === 0 ? root.digest : needed.map((each) => builds.get(each) ?? ""));
      return { ...candidate, digest: root.digest, build, ...(lacks.length > 0 && { lacks }) };
    };
    const isRebuilt = needed.length === 0 || needed.some((each) => ownBuilds.get(each) !== runningBuilds.get(each));
    // Podman reports the digest of its own architecture's manifest, and not that of the index.
    const isNewBuild = hasMoved && isRebuilt && !ownBuilds.values().some((digest) => digest === running);
    const rebuilt = own !== undefined && isNewBuild ? await examine({ tag, level: "digest" }, own) : undefined;
    const moved = rebuilt === undefined || rebuilt === "older" ? [] : [rebuilt];
    if (own !== undefined) question.onOwnTag({ found: moved, note: describeOlderBuilds(older) });

    const pattern = choosePattern(tag, question.pattern);
    const tags = pattern === undefined ? [] : await reader.listTags(createTagFilter(pattern), signal);
    const higher = pattern === undefined ? [] : findHigherTags(tag, pattern, tags);
    if (own === undefined && higher.length === 0)
      throw new Error(`the registry has no tag ${tag}: check the image's name and the pull Secrets`);
    const found = await examineTags(higher, question, async (candidate) => {
      const root = await reader.find(candidate.tag, signal);
      return root && examine(candidate, root);
    });
    this.#builds.forgetUnused();
    this.#dates.forgetUnused();
    const notes = [describeOlderBuilds(older), found.length === 0 ? suggestPattern(tag, pattern, tags) : undefined];
    return { found: [...found, ...moved], note: notes.filter((note) => note !== undefined).join("; ") || undefined };
  }

  async #readBuilds(
    reader: RegistryReader,
    root: RootManifest | undefined,
    architectures: readonly string[],
    signal: AbortSignal,
  ): Promise<Builds> {
    if (root === undefined || architectures.length === 0) return new Map();
    return this.#builds.get(`${root.digest} ${architectures}`, () => reader.readBuilds(root, architectures, signal));
  }

  /** Returns the date of the build for one of the workload's boards. */
  async #readDate(
    reader: RegistryReader,
    root: RootManifest | undefined,
    architectures: readonly string[],
    signal: AbortSignal,
  ): Promise<number | undefined> {
    if (root === undefined) return undefined;
    const builds = await this.#readBuilds(reader, root, architectures, signal);
    const [digest = root.digest] = builds.values();
    return this.#dates.get(digest, async () => {
      const manifest = digest === root.digest ? root : await reader.find(digest, signal);
      return manifest && reader.readCreatedMs(manifest, signal);
    });
  }
}

/** Returns the highest usable tag of each level, the unusable ones above it, and those that are waiting. */
async function examineTags(
  higher: readonly HigherTag[],
  { waitingTags, wasTried }: LookQuestion,
  examine: (candidate: HigherTag) => Promise<FoundImage | "older" | undefined>,
): Promise<readonly FoundImage[]> {
  const found: FoundImage[] = [];
  for (const candidates of Map.groupBy(higher, ({ level }) => level).values()) {
    let hasUsable = false;
    let hasOlder = false;
    for (const [index, candidate] of candidates.entries()) {
      // An earlier numbering may have left hundreds of high tags. The real successors are then the lowest ones.
      const isInReach: boolean = index < tagsPerLevelMax || (hasOlder && index >= candidates.length - tagsPerLevelMax);
      if ((hasUsable || !isInReach) && !waitingTags.includes(candidate.tag)) continue;
      const image = await examine(candidate);
      if (image === "older") hasOlder = true;
      if (image === undefined || image === "older") continue;
      found.push(image);
      hasUsable ||= image.lacks === undefined && !wasTried(image);
    }
  }
  return found;
}

/** Points out higher tags that are left out only because their variant has a build number, as `-ls48` after `-ls47`. */
function suggestPattern(tag: string, pattern: string | undefined, tags: readonly string[]): string | undefined {
  if (pattern === undefined || widenPattern(pattern) === pattern) return undefined;
  const wider = widenPattern(pattern);
  const [highest] = findHigherTags(tag, wider, tags);
  return highest && `${highest.tag} is another variant. To compare such tags, set ${updateTagsAnnotation}: "${wider}"`;
}
