/** Tells the leader which namespaces have folders of release 0.9.0 on this board, so that their claims are created there. */
import { listDirectory } from "../../../agent/volumes/path-exists.ts";
import {
  formerFoldersAnnotation,
  formerFoldersRoot,
  readFormerFolder,
} from "../../../api/rules/volumes/former-folders.ts";
import { definePart } from "../../../platform/board/board-part.ts";

/** It starts before the agent, so the Node has the list from its first report on. */
export const formerFoldersPart = definePart({
  name: "former-folders",
  async start({ desired, reporter }) {
    const namespaces = new Set(await listDirectory(formerFoldersRoot));
    desired.followSlice(({ view }) => {
      // A leader of 0.9.0 still creates pods that make such folders.
      for (const { metadata, spec } of view.pods.values()) {
        const { namespace = "" } = metadata;
        if (spec.volumes?.some((volume) => readFormerFolder(volume, namespace))) namespaces.add(namespace);
      }
      if (namespaces.size > 0) reporter.node.annotate({ [formerFoldersAnnotation]: [...namespaces].sort().join(",") });
    });
    return { stop() {} };
  },
});
