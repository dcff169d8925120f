/** Gives the directories of volumes to the parts that work on them, and the space in their trash to any part. */
import { join } from "node:path";
import { makeSpaceService } from "../../../agent/agent-services.ts";
import { definePart } from "../../../platform/board/board-part.ts";
import { boardDiskCalls } from "../../../platform/host/volumes/board-disk-calls.ts";
import { directoriesService, VolumeDirectories } from "../board/volume-directories.ts";

export const directoriesPart = definePart({
  name: "volume-directories",
  gives: { directories: directoriesService, makeSpace: makeSpaceService },
  start({ board, desired, clock, onError }) {
    const directories = new VolumeDirectories({
      volumesDirectory: join(board.directory.path, "volumes"),
      calls: boardDiskCalls,
      clock,
      volumes: () => desired.slice.value.view.persistentVolumes,
      onError,
    });
    return { directories, makeSpace: directories.makeSpace.bind(directories), stop() {} };
  },
});
