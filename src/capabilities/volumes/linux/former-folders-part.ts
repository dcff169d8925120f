/** Tells the leader which namespaces have folders of release 0.9.0 on this board, so that their claims are created there. */
import { listDirectory } from "../../../agent/volumes/path-exists.ts";
import {
  formerFoldersAnnotation,
  formerFoldersRoot,
  readFormerFolder,
} from "../../../api/rules/volumes/former-folders.ts";
import { type BoardPart, definePart } from "../../../platform/board/board-part.ts";

export const formerFoldersPart = createFormerFoldersPart(() => listDirectory(formerFoldersRoot));

export function createFormerFoldersPart(listNamespaces: () => Promise<readonly string[]>): BoardPart {
  return definePart({
    name: "former-folders",
    async start({ desired, reporter }) {
      const namespaces = new Set(await listNamespaces());
      const report = () => reporter.node.annotate({ [formerFoldersAnnotation]: [...namespaces].sort().join(",") });
      report();
      desired.followSlice(({ view }) => {
        const { size } = namespaces;
        // A leader of 0.9.0 still creates pods that make such folders.
        for (const { metadata, spec } of view.pods.values()) {
          const { namespace = "" } = metadata;
          if (spec.volumes?.some((volume) => readFormerFolder(volume, namespace))) namespaces.add(namespace);
        }
        if (namespaces.size > size) report();
      });
      return { stop() {} };
    },
  });
}
