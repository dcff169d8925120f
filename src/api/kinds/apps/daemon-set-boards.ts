/** What a DaemonSet's status records about single boards. This is Bramble's addition to the kind DaemonSet. */
import { z } from "zod";
import { define, definitionPrefix, requiredText, text, textList } from "../../meta/schema.ts";

const prefix = definitionPrefix.bramble;

const changingBoardSchema = define(
  `${prefix}.ChangingBoard`,
  "A board that has lost a working pod, and whose new pod has not worked yet.",
  { name: requiredText, workedWith: text },
  { workedWith: "The hash of the last template that worked there, if it is known." },
);
export type ChangingBoard = z.infer<typeof changingBoardSchema>;

const refusedBoardSchema = define(
  `${prefix}.RefusedBoard`,
  "A board that keeps its old pod, because the new one could not start there.",
  { name: requiredText, reason: requiredText, message: text, othersFit: z.boolean().optional() },
  {
    reason: "As in the condition `SuccessorReady`.",
    message: "The cause and its remedy. Only the first boards have one.",
    othersFit: "Whether the new pod could start on another board. The refusal then says nothing against the version.",
  },
);
export type RefusedBoard = z.infer<typeof refusedBoardSchema>;

export const daemonSetBoardsSchema = define(
  `${prefix}.DaemonSetBoards`,
  "The boards that a rollout treats differently from the others.",
  {
    broken: textList,
    changing: z.array(changingBoardSchema).optional(),
    refused: z.array(refusedBoardSchema).optional(),
  },
  {
    broken:
      "Boards on which the pod did not work, for a cause other than an update. They say nothing about a new version.",
    changing: "Boards on which a failure counts against the new version.",
    refused: "Boards that pass their turn on.",
  },
);
export type DaemonSetBoards = z.infer<typeof daemonSetBoardsSchema>;
