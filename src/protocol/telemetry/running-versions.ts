/** Counts the versions of a workload that its boards run, for topics, commands and pages. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { BoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHashLabel } from "#api/rules/deployment/names.ts";
import { shortDigest } from "#api/rules/images/image-name.ts";
import { isOfVersion, nameImages } from "./describe-versions.ts";
import type { PodVersion, RunningVersion } from "./workload-telemetry.ts";

export interface VersionFacts {
  /** The workload's pods, also those that have not started or have ended. */
  readonly pods: readonly Pod[];
  /** The images of the template that the workload asks for. */
  readonly images: readonly string[];
  /** The hash of that template; undefined until its controller has seen the workload. */
  readonly currentHash: string | undefined;
  readonly pins?: BoardPins;
  isOffline(board: string): boolean;
}

/** The version that a pod runs; undefined before a container has started, and after the pod has ended. */
export function findPodVersion(pod: Pod): PodVersion | undefined {
  const { metadata, spec, status } = pod;
  const { labels = {} } = metadata;
  const { containerStatuses = [] } = status;
  const hasStarted = status.phase === "Running" || containerStatuses.some(({ state }) => state.running);
  if (spec.nodeName === undefined || !hasStarted || isPodFinished(pod)) return undefined;
  const findBuild = (container: string) => {
    const imageId = containerStatuses.find(({ name }) => name === container)?.imageID ?? "";
    // An id without `@` is the engine's own, which differs between boards.
    return imageId.split("@")[1] ?? "";
  };
  return {
    hash: labels[templateHashLabel] ?? labels["controller-revision-hash"] ?? "",
    images: spec.containers.map(({ image = "" }) => image),
    builds: spec.containers.map(({ name }) => findBuild(name)),
  };
}

/** Lists the versions that run: the earlier ones first, by their number of boards, and then the current one. */
export function countVersions(facts: VersionFacts): RunningVersion[] {
  const { pods, images } = facts;
  const countBuilds = ({ builds }: PodVersion) => builds.filter((build) => build !== "").length;
  const running = pods.flatMap((pod) => {
    const version = findPodVersion(pod);
    return version === undefined ? [] : { version, board: pod.spec.nodeName ?? "" };
  });
  const groups: { readonly version: PodVersion; readonly boards: Set<string> }[] = [];
  for (const { version, board } of running.sort(
    (one, other) => countBuilds(other.version) - countBuilds(one.version),
  )) {
    const group = groups.find((each) => isOfVersion(version, each.version));
    if (group === undefined) groups.push({ version, boards: new Set([board]) });
    else group.boards.add(board);
  }
  const counted = groups.map(({ version, boards }) => ({
    ...version,
    ...countBoards(version.hash, boards, facts),
  }));
  return counted.map((version) => ({ name: nameVersion(version, counted, images), ...version })).sort(compareRunning);
}

/** The earlier versions come first, by their number of boards. */
export function compareRunning(one: RunningVersion, other: RunningVersion): number {
  return Number(one.current) - Number(other.current) || other.boards - one.boards || (one.name < other.name ? -1 : 1);
}

/** Counts the boards that run one version. */
export function countBoards(
  hash: string,
  boards: ReadonlySet<string>,
  { currentHash, pins = new Map(), isOffline }: Omit<VersionFacts, "pods" | "images">,
): Omit<RunningVersion, "name" | keyof PodVersion> {
  const times = Array.from(pins).flatMap(([board, pin]) =>
    boards.has(board) && pin.version === hash ? pin.since : [],
  );
  const [pinnedSince] = times.sort();
  return {
    current: currentHash === undefined || hash === currentHash,
    boards: boards.size,
    offline: Array.from(boards).filter((board) => isOffline(board)).length,
    ...(pinnedSince !== undefined && { pinned: times.length, pinnedSince }),
  };
}

type UnnamedVersion = Omit<RunningVersion, "name">;

/** Names a version by its images, and adds only as much as tells it from the others. */
function nameVersion(own: UnnamedVersion, all: readonly UnnamedVersion[], wished: readonly string[]): string {
  const name = nameImages(own.images);
  const namesakes = all.filter((each) => nameImages(each.images) === name);
  const differs = (build: string, index: number) =>
    build !== "" && namesakes.some(({ builds }) => builds[index] && builds[index] !== build);
  const nameBuild = ({ builds }: UnnamedVersion) => builds.filter(differs).map(shortDigest).join(" + ");
  const build = nameBuild(own);
  const twins = namesakes.filter((each) => nameBuild(each) === build);
  const earlier = twins.filter(({ current }) => !current);
  const isAmbiguous = twins.length > 1 || (build === "" && name === nameImages(wished));
  const notes = [
    ...(build === "" ? [] : [`build ${build}`]),
    ...(own.current || !isAmbiguous ? [] : [`earlier settings${earlier.length > 1 ? ` ${own.hash}` : ""}`]),
  ];
  return notes.length === 0 ? name : `${name} (${notes.join(", ")})`;
}
