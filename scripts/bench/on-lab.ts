import { inParallel } from "#lib/in-parallel.ts";
import { podsOn } from "#test/lab/fleet-view.ts";
import { type Lab, type LabRequest, upLab } from "#test/lab/lab.ts";
import { removeLab } from "#test/lab/remove-lab.ts";
import { leaves } from "./leftovers.ts";
import { keepBoardProfiles, profileFolders } from "./profile/profiles.ts";

/** Another name keeps two benches apart that run at a time. */
export const benchLab = process.env["BRAMBLE_BENCH_LAB"] || "bench";

/** Larger labs start one after the other. */
const smallLabBoardsMax = 4;

const sampleDaemonSet = new URL("../../config/samples/hello-daemonset.yaml", import.meta.url).pathname;

/** Unless it says otherwise, a lab has three voters on empty boards, with the machine's system and this checkout's build. */
export interface LabShape extends Partial<Omit<LabRequest, "builds" | "say">> {
  /** The commit that all boards run. */
  readonly build?: string | undefined;
}

function upBenchLab({ build, boards = 3, ...shape }: LabShape): Promise<Lab> {
  const names = Array.from({ length: boards }, (_, index) => `b${index + 1}`);
  return upLab({
    name: benchLab,
    boards,
    voters: 3,
    bramble: true,
    systems: [],
    empty: true,
    shared: profileFolders(),
    builds: build === undefined ? {} : Object.fromEntries(names.map((name) => [name, build])),
    say: (line) => console.error(line),
    ...shape,
  });
}

/** Measures on new labs, which are up side by side and which no client has used yet. */
export async function onNewLabs<const Shapes extends readonly LabShape[]>(
  shapes: Shapes,
  measure: (labs: { readonly [At in keyof Shapes]: Lab }) => Promise<void>,
): Promise<void> {
  const named = shapes.map((shape, at) => ({ name: at === 0 ? benchLab : `${benchLab}-${at + 1}`, ...shape }));
  const removeAll = async () => {
    for (const { name } of named) await removeLab(name);
  };
  const removed = leaves(removeAll);
  try {
    await removeAll();
    const labs: Lab[] = [];
    const isLarge = named.some(({ boards = 0 }) => boards > smallLabBoardsMax);
    await inParallel(named.entries(), isLarge ? 1 : named.length, async ([at, shape]) => {
      labs[at] = await upBenchLab(shape);
    });
    await measure(labs as { readonly [At in keyof Shapes]: Lab });
  } finally {
    await removeAll();
    removed();
  }
}

/** The same with one lab, whose profiles are kept. */
export function onNewLab(measure: (lab: Lab) => Promise<void>, shape: LabShape = {}): Promise<void> {
  return onNewLabs([shape], async ([lab]) => {
    await measure(lab);
    await keepBoardProfiles(lab);
  });
}

/** Measures on a lab of its own, with a DaemonSet running. */
export function onLab(measure: (lab: Lab) => Promise<void>, shape: LabShape = {}): Promise<void> {
  return onNewLab(async (lab) => {
    await lab.kubectl(["apply", "-f", sampleDaemonSet]);
    const boards = lab.record.boards.map(({ name }) => name);
    await podsOn(lab, "hello", boards);
    await measure(lab);
  }, shape);
}
