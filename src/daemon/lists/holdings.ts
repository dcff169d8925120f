/** Lists the data that capabilities have put on a board, for `bramble boards remove --stolen`. */

import { settingsHoldings } from "#capabilities/board-settings/contract/settings-holdings.ts";
import { bridgeHoldings } from "#capabilities/bridges/contract/bridge-holdings.ts";
import { ingressHoldings } from "#capabilities/ingress/contract/ingress-holdings.ts";
import type { HoldingFinder } from "#capabilities/theft/contract/holding.ts";
import { backupHoldings } from "#capabilities/theft/contract/holdings/backup-holdings.ts";
import { boardJobHoldings } from "#capabilities/theft/contract/holdings/board-job-holdings.ts";
import { standbyHoldings } from "#capabilities/theft/contract/holdings/standby-holdings.ts";
import { stampedValueHoldings, variantHoldings } from "#capabilities/theft/contract/holdings/variant-holdings.ts";
import { volumeHoldings } from "#capabilities/theft/contract/holdings/volume-holdings.ts";

/** The order matters: each finder uses earlier results. Variants need the Secrets, and backups need the claims. */
export const holdingFinders: readonly HoldingFinder[] = [
  standbyHoldings,
  boardJobHoldings,
  ingressHoldings,
  bridgeHoldings,
  settingsHoldings,
  variantHoldings,
  stampedValueHoldings,
  volumeHoldings,
  backupHoldings,
];
