/** Decides the state of each newer image, and which ones the fleet takes now. Pure. */
import { formatTime, parseTime } from "#api/meta/time.ts";
import { isImageName, repositoryOf } from "#api/rules/images/image-name.ts";
import type { ContainerImage } from "#api/rules/images/template-images.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { ContainerUpdates, NewerImage, UpdateRequest } from "../contract/image-update.ts";
import { canBeTaken } from "../contract/newer-image.ts";
import { choosePattern, findHigherTags, updateLevels } from "../contract/tag-versions.ts";
import type { UpdateSettings } from "../contract/update-settings.ts";
import type { ChosenUpdate } from "../contract/workload-images.ts";

export type FoundImage = Pick<NewerImage, "tag" | "level" | "digest" | "build" | "lacks">;

/** The result of a look for one container. */
export interface LookResult {
  /** The highest comes first. If the look has failed, it is absent, or covers only the container's own tag. */
  readonly found?: readonly FoundImage[];
  readonly note?: string | undefined;
  readonly problem?: string;
}

export interface UnfetchedImages {
  readonly digests: readonly string[];
  readonly cause: string;
}

export interface WatchedImage extends ContainerImage {
  /** The digest of the build that runs, if it is known. */
  readonly running: string | undefined;
  readonly isLoaded: boolean;
  /** Present if the last rollout was given up only because a download has failed. */
  readonly unfetched?: UnfetchedImages | undefined;
}

export interface UpdateRules {
  readonly settings: UpdateSettings;
  readonly isFromSource: boolean;
  /** Why the workload cannot begin a rollout now. */
  readonly obstacle: string | undefined;
  /** Undefined while the clock may be wrong. */
  readonly nowMs: number | undefined;
}

export interface ContainerPlan {
  readonly status: ContainerUpdates;
  /** The update that the fleet takes, once a fresh look has confirmed it. */
  readonly due: ChosenUpdate | undefined;
}

const triedMax = lifetimes.triedBuilds.countMax;
/** The pause after a failed download. Another attempt may interrupt the workload again. */
const downloadPauseMs = 86_400_000;

/** Returns why no registry is asked about this image; undefined if one is. */
export function findSkipReason({ image, tag, policy, isLoaded }: WatchedImage): string | undefined {
  if (isLoaded) return "the image is loaded into the fleet: update it with `bramble image load`";
  if (policy === "Never") return "the image is never pulled, so no registry is asked";
  if (!isImageName(image) || (tag !== undefined && !/^\w[\w.-]{0,127}$/.test(tag)))
    return "the image's name is invalid";
  return tag === undefined ? "the image is named by its digest alone: add a tag, as in name:1.2@sha256:…" : undefined;
}

export function wasTried(tried: readonly string[], image: string, found: FoundImage): boolean {
  return listMarks(image, found).some((mark) => tried.includes(mark));
}

/** The entries of `tried` that rule a found image out. */
function listMarks(image: string, { tag, level, digest, build }: FoundImage): readonly string[] {
  return [digest, build, ...(level === "digest" ? [] : [`${repositoryOf(image)}:${tag}`])];
}

/** Adds the current image to `tried`. A tag that the user wrote counts as a whole, because its build may be unknown. */
function addTried(
  { image, tag, digest, taken, unfetched }: WatchedImage,
  previous: ContainerUpdates | undefined,
): string[] {
  const own = [digest ?? `${repositoryOf(image)}:${tag}`, ...(taken === undefined ? [] : [taken.build])];
  const neverRan = unfetched?.digests.filter((each) => each !== digest) ?? [];
  const all = [...new Set([...withoutBuilds(previous?.tried ?? [], neverRan), ...own])];
  const needed = previous?.newer?.flatMap((found) => listMarks(image, found)) ?? [];
  return all.filter((mark, index) => index >= all.length - triedMax || needed.includes(mark));
}

/** Removes these digests from `tried`. A build's hash follows its digest there, and is the only mark without a colon. */
function withoutBuilds(tried: readonly string[], digests: readonly string[]): readonly string[] {
  return tried.filter((mark, index) => !digests.includes(mark.includes(":") ? mark : (tried[index - 1] ?? "")));
}

/** `look` is undefined if there has been no look since `previous` was written. */
export function planContainer(
  current: WatchedImage,
  previous: ContainerUpdates | undefined,
  look: LookResult | undefined,
  rules: UpdateRules,
): ContainerPlan {
  const { container, image, running } = current;
  const tried = addTried(current, previous);
  const skipReason = findSkipReason(current);
  if (skipReason !== undefined) return { status: { name: container, image, tried, note: skipReason }, due: undefined };
  const kept = previous?.image === image ? previous : undefined;
  const now = rules.nowMs === undefined ? undefined : formatTime(rules.nowMs);
  const judged = listFound(look, listStillNewer(current, previous, rules.settings))
    .filter(({ level, digest }) => level !== "digest" || digest !== running)
    .map(({ tag, level, digest, build, lacks }): NewerImage => {
      const seen = previous?.newer?.find((each) => each.tag === tag && each.build === build)?.firstSeen;
      // A time in the future comes from a clock that was wrong.
      const firstSeen = seen === undefined || (now !== undefined && seen > now) ? now : seen;
      const found = { tag, level, digest, build, lacks, firstSeen };
      return { ...found, ...judgeImage(found, current, tried, rules) };
    });
  const newer = withDownloadPause(judged, current.unfetched, rules.nowMs);
  const { note, problem } = look ?? kept ?? {};
  const problemSince = problem && (previous?.problemSince ?? now);
  const isConfirmed = ({ level }: NewerImage) =>
    problem === undefined || (level === "digest" && look?.found !== undefined);
  const due = newer.find((each) => each.state === "Waiting" && each.message === undefined && isConfirmed(each));
  return {
    status: { name: container, image, running: running ?? kept?.running, newer, tried, note, problem, problemSince },
    due: due && { ...due, container, image },
  };
}

/** Returns the look's images. Earlier ones fill in where it has failed. */
function listFound(look: LookResult | undefined, earlier: readonly FoundImage[]): readonly FoundImage[] {
  if (look?.found === undefined) return earlier;
  if (look.problem === undefined) return look.found;
  return [...earlier.filter(({ level }) => level !== "digest"), ...look.found];
}

/** Delays a build whose download has failed, and the lower ones, which come from the same registry. */
function withDownloadPause(
  newer: NewerImage[],
  unfetched: UnfetchedImages | undefined,
  nowMs: number | undefined,
): NewerImage[] {
  const failed = newer.find(({ state, digest }) => state === "Waiting" && unfetched?.digests.includes(digest));
  if (failed === undefined || unfetched === undefined) return newer;
  // A build is not listed while the workload has it, so `firstSeen` is a time after the undo.
  const seenMs = parseTime(failed.firstSeen ?? "");
  const retryMs = seenMs === undefined || nowMs === undefined ? undefined : seenMs + downloadPauseMs;
  const isOver = retryMs !== undefined && nowMs !== undefined && nowMs >= retryMs;
  const when = retryMs === undefined ? "a day after the clock is set" : `at ${formatTime(retryMs)}`;
  const own = isOver ? failed.message : `its download has failed (${unfetched.cause}), and is tried again ${when}`;
  return newer.map((each, index) => {
    if (each.state !== "Waiting" || index < newer.indexOf(failed)) return each;
    return { ...each, message: each === failed ? own : `${failed.tag} is tried again first` };
  });
}

/** Returns the updates that a person has asked for; undefined if one of them is not offered, or no longer. */
export function findRequested(
  { images }: UpdateRequest,
  containers: readonly ContainerUpdates[],
): readonly ChosenUpdate[] | undefined {
  const found = containers.flatMap(({ name, image = "", newer = [] }) => {
    const { tag, digest } = images.find(({ container }) => container === name) ?? {};
    const offer = newer.find((each) => each.tag === tag && each.digest === digest && canBeTaken(each));
    return offer === undefined ? [] : { ...offer, container: name, image };
  });
  return found.length > 0 && found.length === images.length ? found : undefined;
}

/** Shows at the chosen images why they are not taken yet. */
export function withWait(
  status: ContainerUpdates,
  updates: readonly ChosenUpdate[],
  wait: Pick<NewerImage, "message" | "advisesWithoutData">,
): ContainerUpdates {
  const chosen = updates.find(({ container }) => container === status.name);
  const isChosen = ({ tag, digest }: NewerImage) => tag === chosen?.tag && digest === chosen.digest;
  return {
    ...status,
    newer: status.newer?.map((each) => (isChosen(each) ? { ...each, ...wait, state: "Waiting" } : each)),
  };
}

/** Returns the images of earlier looks that are newer than the current one, so that they keep their age after an update. */
function listStillNewer(
  { image, tag = "" }: WatchedImage,
  previous: ContainerUpdates | undefined,
  settings: UpdateSettings,
): readonly FoundImage[] {
  const { image: earlier = "", newer = [] } = previous ?? {};
  if (earlier === image) return newer;
  const pattern = choosePattern(tag, settings.pattern);
  if (pattern === undefined || repositoryOf(earlier) !== repositoryOf(image)) return [];
  return newer.flatMap((found) => findHigherTags(tag, pattern, [found.tag]).map(({ level }) => ({ ...found, level })));
}

function judgeImage(
  found: Omit<NewerImage, "state">,
  { image, taken }: WatchedImage,
  tried: readonly string[],
  rules: UpdateRules,
): Pick<NewerImage, "state" | "message"> {
  const { level, lacks } = found;
  const { mode } = rules.settings;
  if (lacks !== undefined) return { state: "NoBuild", message: `it has no build for ${lacks.join(" and ")}` };
  if (wasTried(tried, image, found)) return { state: "Undone", message: "it was undone, and is not tried again" };
  if (rules.isFromSource) return { state: "Reported", message: "a ManifestSource sets the image: change it there" };
  if (level === "major") return { state: "Available", message: "a major version is never taken automatically" };
  if (mode === "notify" || updateLevels.indexOf(level) > updateLevels.indexOf(mode)) return { state: "Available" };
  if ((taken?.written ?? image).includes("@"))
    return { state: "Available", message: "the manifest names a digest, so no update is taken automatically" };
  return { state: "Waiting", message: findAgeObstacle(found, rules) ?? rules.obstacle };
}

function findAgeObstacle({ firstSeen }: Pick<NewerImage, "firstSeen">, rules: UpdateRules): string | undefined {
  const { settings, nowMs } = rules;
  if (settings.ageMs === 0) return undefined;
  const seenMs = parseTime(firstSeen ?? "");
  if (seenMs === undefined || nowMs === undefined)
    return "its age is unknown while the clock may be wrong: connect a board to a time server";
  return nowMs < seenMs + settings.ageMs ? `it is old enough at ${formatTime(seenMs + settings.ageMs)}` : undefined;
}
