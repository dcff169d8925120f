/** Tells the leader which namespaces have folders of release 0.9.0 on this board, so that their claims are created there. */

import { listDirectory } from "#agent/volumes/path-exists.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { type BoardPart, definePart } from "#platform/board/board-part.ts";
import { currentFormat } from "../contract/format.ts";
import { formerFoldersAnnotation, formerFoldersRoot, readFormerFolder } from "../contract/former-folders.ts";

export const formerFoldersPart = createFormerFoldersPart(() => listDirectory(formerFoldersRoot));

const failure = {
  reason: "FoldersNotListed",
  message: `the board cannot read ${formerFoldersRoot}, so global services get no new volumes`,
  remedy: "see bramble doctor and dmesg on the board",
  condition: "Degraded",
} as const;

/** How often the board looks for the folder of a pod that a leader of 0.9.0 has created, until it is there. */
const againMs = 5_000;

export function createFormerFoldersPart(listNamespaces: () => Promise<readonly string[]>): BoardPart {
  return definePart({
    name: "former-folders",
    start(context) {
      const { desired, reporter } = context;
      let listed: readonly string[] = [];
      const awaitsFolder = () =>
        desired.slice.value.view.pods
          .values()
          .filter(({ metadata }) => !listed.includes(metadata.namespace ?? ""))
          .some(({ metadata, spec }) => spec.volumes?.some((each) => readFormerFolder(each, metadata.namespace ?? "")));
      const reconcile = async () => {
        listed = await listNamespaces();
        // The leader's answer renames the folders, so the board reports them only once its upgrade is confirmed.
        if (listed.length > 0 && (await context.board.directory.readFormat()).format < currentFormat)
          return { againMs };
        reporter.node.annotate({ [formerFoldersAnnotation]: listed.toSorted().join(",") });
        return awaitsFolder() ? { againMs } : {};
      };
      const loop = new PartLoop({ name: "former-folders", failure, reconcile }, context);
      loop.wake();
      desired.followSlice(() => {
        if (awaitsFolder()) loop.wake();
      });
      return loop;
    },
  });
}
