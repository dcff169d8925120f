/** Asks a registry whether one container's tag has moved, and whether higher tags exist. */
import { contentVersion } from "../../../lib/content-version.ts";
import type { RegistryReader, RootManifest } from "../../images/contract/registry-reader.ts";
import { choosePattern, findHigherTags, type HigherTag, widenPattern } from "../contract/tag-versions.ts";
import { updateTagsAnnotation } from "../contract/update-settings.ts";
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
}

type Builds = ReadonlyMap<string, string>;

/** How many tags of one level are examined, from the highest down, until one of them can be taken. */
const tagsPerLevelMax = 5;

/** Looks for one container. It remembers the manifests of its last look, because registries count reading one as a pull. */
export class ImageLookout {
  #known = new Map<string, Builds>();
  #used = new Map<string, Builds>();

  /** Rejects if the registry does not answer, or refuses a request. */
  async look(reader: RegistryReader, question: LookQuestion, signal: AbortSignal): Promise<LookResult> {
    const { tag, running, architectures } = question;
    const readBuilds = (root: RootManifest | undefined) => this.#readBuilds(reader, root, architectures, signal);
    const own = await reader.find(tag, signal);
    const hasMoved = running !== undefined && running !== own?.digest;
    const ownBuilds = await readBuilds(own);
    const runningBuilds = hasMoved ? await readBuilds(await reader.find(running, signal)) : ownBuilds;
    // An update need not run on boards for which the current image has no build either.
    const served = architectures.filter((each) => ownBuilds.has(each) || runningBuilds.has(each));
    const needed = served.length === 0 ? architectures : served;
    const describe = (candidate: HigherTag, root: RootManifest, builds: Builds): FoundImage => {
      const lacks = needed.filter((each) => !builds.has(each));
      const build = contentVersion(needed.length === 0 ? root.digest : needed.map((each) => builds.get(each) ?? ""));
      return { ...candidate, digest: root.digest, build, ...(lacks.length > 0 && { lacks }) };
    };
    const isRebuilt = needed.length === 0 || needed.some((each) => ownBuilds.get(each) !== runningBuilds.get(each));
    // Podman reports the digest of its own architecture's manifest, and not that of the index.
    const isNewBuild = hasMoved && isRebuilt && !ownBuilds.values().some((digest) => digest === running);
    const moved = own !== undefined && isNewBuild ? [describe({ tag, level: "digest" }, own, ownBuilds)] : [];

    const pattern = choosePattern(tag, question.pattern);
    const tags = pattern === undefined ? [] : await reader.listTags(signal);
    const higher = pattern === undefined ? [] : findHigherTags(tag, pattern, tags);
    if (own === undefined && higher.length === 0)
      throw new Error(`the registry has no tag ${tag}: check the image's name and the pull Secrets`);
    const found = await examineTags(higher, question, async (candidate) => {
      const root = await reader.find(candidate.tag, signal);
      return root && describe(candidate, root, await readBuilds(root));
    });
    this.#known = this.#used;
    this.#used = new Map();
    return { found: [...found, ...moved], note: found.length === 0 ? suggestPattern(tag, pattern, tags) : undefined };
  }

  async #readBuilds(
    reader: RegistryReader,
    root: RootManifest | undefined,
    architectures: readonly string[],
    signal: AbortSignal,
  ): Promise<Builds> {
    if (root === undefined || architectures.length === 0) return new Map();
    const key = `${root.digest} ${architectures}`;
    const builds =
      this.#used.get(key) ?? this.#known.get(key) ?? (await reader.readBuilds(root, architectures, signal));
    this.#used.set(key, builds);
    return builds;
  }
}

/** Returns the highest usable tag of each level, the unusable ones above it, and those that are waiting. */
async function examineTags(
  higher: readonly HigherTag[],
  { waitingTags, wasTried }: LookQuestion,
  examine: (candidate: HigherTag) => Promise<FoundImage | undefined>,
): Promise<readonly FoundImage[]> {
  const found: FoundImage[] = [];
  for (const candidates of Map.groupBy(higher, ({ level }) => level).values()) {
    let hasUsable = false;
    for (const [index, candidate] of candidates.entries()) {
      if ((hasUsable || index >= tagsPerLevelMax) && !waitingTags.includes(candidate.tag)) continue;
      const image = await examine(candidate);
      if (image === undefined) continue;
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
