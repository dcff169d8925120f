/** What capabilities give a board, for `bramble boards remove --stolen`. */
import { backupHoldings } from "../../capabilities/backups/contract/backup-holdings.ts";
import { ingressHoldings } from "../../capabilities/ingress/contract/ingress-holdings.ts";
import { variantHoldings } from "../../capabilities/rollouts/contract/values/variant-holdings.ts";
import type { HoldingFinder } from "../../capabilities/theft/contract/holding.ts";
import { volumeHoldings } from "../../capabilities/volumes/contract/volume-holdings.ts";

/** Each finder sees the results of earlier ones: variants follow the Secrets, and backups follow the claims. */
export const holdingFinders: readonly HoldingFinder[] = [
  ingressHoldings,
  variantHoldings,
  volumeHoldings,
  backupHoldings,
];
