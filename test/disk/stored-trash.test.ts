/** The volumes' markers and the trash that earlier releases stored, with today's board and today's command. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { readMarker } from "#capabilities/volumes/board/volume-marker.ts";
import { volumeReportAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { serializeVolumeReport } from "#capabilities/volumes/contract/volume-report.ts";
import { VolumeBench } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { askVoter, fleetsSinceFormat4, sliceOn, unpackFixture } from "./stored-fleet.ts";

const weekMs = 7 * 86_400_000;

async function startVolumes(node: string, dataDir: string): Promise<VolumeBench> {
  const board = new VolumeBench(join(dataDir, "volumes"));
  board.node = node;
  board.volumes = (await sliceOn(dataDir)).persistentVolumes;
  board.start();
  onTestFinished(() => board.stop());
  return board;
}

describe.each(fleetsSinceFormat4)("the volumes of $format", ({ format, text, furtherTrash }) => {
  let b1: string;

  beforeEach(() => {
    b1 = unpackFixture(format, "data.tar.gz", "second-board.tar.gz");
  });

  it("each volume has its marker, and none counts as missing", async () => {
    const volumes = (await sliceOn(b1)).persistentVolumes;
    expect(volumes).toHaveLength(2);
    // Before the board starts, because it replaces a marker that it cannot read.
    for (const { metadata, spec } of volumes) {
      const marker = await readMarker(join(b1, "volumes", metadata.name));
      expect(marker).toMatchObject({ uid: metadata.uid, origin: { claim: spec.claimRef?.name } });
    }
    const board = await startVolumes("b1", b1);
    expect(await board.until("b1 reports", () => true)).toMatchObject({ missing: [], trash: [] });
  });

  it("a claim returns from the trash with its labels, its size and its data", async () => {
    const board = await startVolumes("b2", join(b1, "b2"));
    const readReport = () => board.until("b2 reports", () => true);
    expect(await readReport()).toMatchObject({
      missing: [],
      trash: [...furtherTrash, { origin: { namespace: "farm", claim: "harvest" }, reason: "deleted", keepMs: weekMs }],
    });

    await askVoter(b1, async (client) => {
      /** Does the work of the board's link: volumes go down, and the report goes up. */
      async function meanwhile(): Promise<void> {
        board.volumes = (await client.list(persistentVolumeResource)).items;
        const annotations = { [volumeReportAnnotation]: serializeVolumeReport(await readReport()) };
        await client.mergePatch(nodeResource, { name: "b2" }, { metadata: { annotations } });
      }
      const actions = { connect: async () => connectionTo(client.transport) };
      const restored = await brambleCommand("volume trash restore harvest -n farm", { actions, meanwhile });
      expect(restored.code, restored.err).toBe(0);

      const { metadata, spec } = await client.get(persistentVolumeClaimResource, {
        namespace: "farm",
        name: "harvest",
      });
      expect(metadata.labels).toEqual({ crop: "barley" });
      expect(spec.resources.requests).toEqual({ storage: "10Mi" });
      expect(readFileSync(join(board.disk, spec.volumeName ?? "", "yield"), "utf8")).toBe(text);
    });
    expect(await readReport()).toMatchObject({ missing: [], trash: furtherTrash });
    expect(board.faults).toEqual([]);
  });
});
