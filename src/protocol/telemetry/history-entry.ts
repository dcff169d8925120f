/** Something that has happened in the fleet. The API, `bramble history -o json` and the public topics share this format. */
import { z } from "zod";

export const historyEntrySchema = z.object({
  id: z.string().meta({ description: "Unique in its namespace. An entry that changes or ends keeps it." }),
  type: z.string().meta({
    description: "`problem`, `absence`, `leader`, `boot`, `change`, `update`, `move`, `backup`, `restore` or `alert`.",
  }),
  severity: z.enum(["info", "warning", "critical"]),
  title: z.string(),
  detail: z.string().optional(),
  startsAt: z.iso.datetime(),
  endsAt: z.iso.datetime().optional(),
  durationSeconds: z.int().nonnegative().optional().meta({
    description: "How long it took, or has taken so far. It is right even if the clock was set meanwhile.",
  }),
  mayHaveBegunEarlier: z.literal(true).optional().meta({
    description: "The fleet could not watch when it began, so `startsAt` is the latest possible time.",
  }),
  mayHaveEndedEarlier: z.literal(true).optional().meta({ description: "The same for `endsAt`." }),
  isOpen: z.literal(true).optional().meta({ description: "It has not ended yet." }),
  count: z.int().positive().meta({ description: "How often it happened between its start and its end." }),
  namespace: z.string().optional(),
  application: z.string().optional().meta({ description: "The Compose project, Helm release or lone workload." }),
  workload: z.object({ resource: z.string(), name: z.string() }).optional(),
  kind: z.string().optional().meta({ description: "With `name`, the object concerned." }),
  name: z.string().optional(),
  boards: z.array(z.string()).optional(),
  user: z.string().optional().meta({ description: "Who did it." }),
  page: z.string().optional().meta({ description: "The dashboard's page, such as `#/boards/shed`." }),
});
export type HistoryEntry = z.infer<typeof historyEntrySchema>;
