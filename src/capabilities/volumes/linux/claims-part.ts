/** Provides the board's other parts with claims, their archives and files, volume measurements, and the space in the trash. */

import { join } from "node:path";
import {
  claimDriverService,
  makeSpaceService,
  spareSpaceService,
  streamServersList,
  volumeUseService,
} from "#agent/agent-services.ts";
import type { Archiver, Mounts } from "#agent/ports/files.ts";
import { type StreamServers, textServer } from "#agent/streams/stream-servers.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import { type BoardPart, definePart } from "#platform/board/board-part.ts";
import { readLocalDiskSpace } from "#platform/host/measurements/disk-space.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { directoryUse } from "#platform/host/volumes/directory-use.ts";
import { tarArchiver } from "#platform/host/volumes/tar-archiver.ts";
import { archiveServers } from "../board/archives/serve-archive.ts";
import { BoardClaims, claimsService } from "../board/board-claims.ts";
import type { DiskCalls, TakeOverData } from "../board/disk-calls.ts";
import type { LocalCopier } from "../board/kept/ports.ts";
import { VolumeGauge, type VolumeGaugeOptions } from "../board/volume-gauge.ts";
import { getCopyPlan } from "../contract/copy-plan.ts";
import { runHoldsService } from "../contract/run-holds.ts";
import { standbyClaimsService } from "../contract/standby-claims.ts";
import { volumeAccessService } from "../contract/volume-access.ts";
import { boardDiskCalls } from "./board-disk-calls.ts";
import type { FilesBoard } from "./files/served-volume.ts";

/** What claims need of the board's system. */
interface ClaimsSystem extends Pick<VolumeGaugeOptions, "diskSpace" | "directoryUse"> {
  readonly calls: DiskCalls;
  readonly mounts: Mounts;
  readonly archiver: Archiver;
  readonly openCopier: (clock: Clock, dataDir: string) => Promise<LocalCopier>;
  readonly takeOverData?: TakeOverData;
}

export const linuxClaimsSystem: ClaimsSystem = {
  calls: boardDiskCalls,
  mounts: boardMounts,
  archiver: tarArchiver,
  diskSpace: readLocalDiskSpace,
  directoryUse,
  openCopier: async (clock, dataDir) => (await import("./copier/local-copier.ts")).createLocalCopier(clock, dataDir),
};

export function createClaimsPart(system: ClaimsSystem): BoardPart {
  return definePart({
    name: "claims",
    gives: {
      claims: claimsService,
      driver: claimDriverService,
      access: volumeAccessService,
      standbys: standbyClaimsService,
      runHolds: runHoldsService,
      trash: spareSpaceService,
      makeSpace: makeSpaceService,
      streams: streamServersList,
      measure: volumeUseService,
    },
    async start(context) {
      const { node, board, desired, clock, log } = context;
      const view = () => desired.slice.value.view;
      const { archiver } = system;
      const dataDir = board.directory.path;
      const openCopier = () => system.openCopier(clock, dataDir);
      const claims = new BoardClaims(context, { ...system, dataDir, openCopier });
      const { directories } = claims;
      directories
        .clearInterrupted()
        .catch((thrown: unknown) => log.warn("cannot remove an interrupted copy", { error: messageOf(thrown) }));
      // Read these before the agent starts: a pod that the board has taken over may still be running.
      if (view().persistentVolumes.some((volume) => getCopyPlan(volume)?.standby?.board === node)) {
        const { readCompletedPromotions } = await import("./copier/copy-files.ts");
        claims.standbys.setStates(await readCompletedPromotions(join(dataDir, "copies")).catch(() => []));
      }
      const gauge = new VolumeGauge({
        ...system,
        clock,
        volumesDirectory: directories.volumesDirectory,
        volumes: () => view().persistentVolumes.filter(({ status }) => status.phase === "Bound"),
      });
      const filesBoard: FilesBoard = {
        node,
        clock,
        directories,
        slice: view,
        isInStep: () => desired.isInStep.value,
        findSiteSource: (volume) => claims.standbys.findSource(volume),
        onError: (thrown) => log.warn("cannot remove old files from the trash", { error: messageOf(thrown) }),
      };
      const volumeFiles: StreamServers["volumeFiles"] = async (stream, request, signal) =>
        (await import("./files/serve-files.ts")).serveFiles(filesBoard, stream, request, signal);
      return {
        claims,
        driver: claims,
        access: claims,
        standbys: claims.standbys,
        runHolds: claims.runHolds,
        trash: directories.trash,
        makeSpace: directories.makeSpace.bind(directories),
        streams: {
          ...archiveServers({
            directories,
            archiver,
            isUsed: (volume) => claims.isUsed(volume),
            isHere: (volume) => view().persistentVolume(volume)?.metadata.labels?.[boardLabel] === node,
          }),
          volumeFiles,
          trashSpace: textServer(async () =>
            JSON.stringify(await (await import("../board/trash/trash-news.ts")).readTrashSpace(directories)),
          ),
        },
        measure: () => gauge.readUsage(),
        stop() {},
      };
    },
  });
}
