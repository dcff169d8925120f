/** Reports the secrets and data on stolen boards as problems, until each is changed or dismissed. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { backupScheduleResource } from "#capabilities/backups/contract/backup-schedule.ts";
import { objectKey } from "#client/object-cache.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { listOpenExposures } from "../contract/stolen-values.ts";
import {
  boardOfRecord,
  type Exposure,
  type FleetSecrets,
  readTheftRecord,
  rootCaMap,
} from "../contract/theft-record.ts";
import { cachedFleetPods } from "./cached-fleet-pods.ts";

/** Limits the reported problems: a stolen voter had every Secret, and each problem may become an alert. */
const problemsMax = 50;
/** How often to check the CA while a stolen voter's keys are still valid. A ConfigMap change triggers no check. */
const caCheckMs = 5_000;

export const theftTelemetry: TelemetryExtension = ({ follow, informers }) => {
  const secrets = follow(secretResource);
  const schedules = follow(backupScheduleResource);
  const maps = informers.for(configMapResource).cache;
  const readPods = cachedFleetPods(informers);
  return {
    findInFleet(found) {
      const fleet: FleetSecrets = {
        secret: (namespace, name) => secrets.get(`${namespace}/${name}`),
        rootCa: maps.get(objectKey({ metadata: rootCaMap })),
        schedules: schedules.list(),
      };
      for (const record of secrets.values()) {
        const board = boardOfRecord(record);
        if (board === undefined) continue;
        const open = listOpenExposures(readTheftRecord(record), { ...fleet, ...readPods() });
        for (const exposure of open.slice(0, problemsMax))
          found.add(
            `stolen.${board}.${exposure.id.replace(/[^\w.-]/g, ".")}`,
            exposureTrouble(board, exposure, record),
          );
        if (open.length > problemsMax)
          found.add(`stolen.${board}.more`, remainderTrouble(board, open.length - problemsMax));
        if (open.some(({ caPem }) => caPem !== undefined)) found.scheduleRecheck(caCheckMs);
      }
    },
  };
};

function exposureTrouble(board: string, { id, what, advice, caPem }: Exposure, record: Secret): Trouble {
  const title = `The stolen board ${board} had ${id}: ${what}`;
  const since = record.metadata.creationTimestamp;
  if (caPem !== undefined) return { severity: "critical", title, advice: advice ?? "", since };
  const command = `bramble boards dismiss ${board} ${id}`;
  return { severity: "warning", title, advice: `${advice} To take it off the list: ${command}`, command, since };
}

function remainderTrouble(board: string, count: number): Trouble {
  const command = `bramble boards stolen ${board}`;
  return {
    severity: "warning",
    title: `The stolen board ${board} had ${count} more items that must be replaced`,
    advice: `See all of them: ${command}`,
    command,
  };
}
