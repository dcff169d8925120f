/** The fleet's applications and problems in one answer, for commands that do not subscribe to topics. */
import { z } from "zod";
import { upgradeSummarySchema } from "./fleet-summary.ts";
import { attentionSchema } from "./news.ts";
import { verdictSchema } from "./verdict.ts";

/** GET: administrators and voters get everything; another board gets the applications that it runs pods of. */
export const overviewPath = "/bramble/v1/overview";

export const overviewSchema = z.object({
  applications: z.array(
    z.object({
      namespace: z.string(),
      resource: z.string(),
      name: z.string(),
      verdict: verdictSchema,
      ready: z.int(),
      desired: z.int(),
      addresses: z.array(z.string()),
    }),
  ),
  attention: z.array(attentionSchema.extend({ id: z.string() })),
  upgrade: upgradeSummarySchema.optional(),
});
export type Overview = z.infer<typeof overviewSchema>;
