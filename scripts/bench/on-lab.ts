import { podsOn } from "../../test/lab/fleet-view.ts";
import { type Lab, upLab } from "../../test/lab/lab.ts";
import { removeLab } from "../../test/lab/remove-lab.ts";
import { leaves } from "./leftovers.ts";
import { keepBoardProfiles } from "./profile/profiles.ts";

/** Another name keeps two benches apart that run at a time. */
export const { BRAMBLE_BENCH_LAB: benchLab = "bench" } = process.env;

/** Measures on a lab of its own: three boards, all of them voters unless told otherwise, with a DaemonSet running. */
export async function onLab(measure: (lab: Lab) => Promise<void>, { boards = 3, voters = 3 } = {}): Promise<void> {
  const removed = leaves(() => removeLab(benchLab));
  try {
    await removeLab(benchLab);
    const up = await upLab({
      name: benchLab,
      boards,
      voters,
      bramble: true,
      systems: [],
      say: (line) => console.error(line),
    });
    await up.kubectl(["apply", "-f", new URL("../../config/samples/hello-daemonset.yaml", import.meta.url).pathname]);
    await podsOn(
      up,
      "hello",
      up.record.boards.map(({ name }) => name),
    );
    await measure(up);
    await keepBoardProfiles(up);
  } finally {
    await removeLab(benchLab);
    removed();
  }
}
