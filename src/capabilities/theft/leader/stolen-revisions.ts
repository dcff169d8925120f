/** Finds the revisions whose stamped copies have a Secret's value that was stolen with a board, and has been replaced. */

import { secretResource } from "#api/kinds/secret.ts";
import {
  type FindTheft,
  type FindValues,
  listStampedUses,
  resolveStamp,
} from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { findValuesPlace, keepsReplacedSecret } from "../contract/stolen-values.ts";
import { boardOfRecord, indexTheftRecords, readTheftRecord, theftRecordsKey } from "../contract/theft-record.ts";

/** Adds an index, so it must be called before `informers` start. */
export function createTheftFinder(informers: SharedInformers): FindTheft {
  const { cache } = informers.for(secretResource);
  const thefts = cache.indexBy(indexTheftRecords);
  return (namespace, template, record) => {
    const find: FindValues = (_, name) => cache.get(`${namespace}/${name}`);
    const stamp = resolveStamp(template, record);
    const theft = thefts
      .get(theftRecordsKey)
      .find((each) =>
        readTheftRecord(each).some(
          (item) =>
            findValuesPlace(item)?.namespace === namespace &&
            keepsReplacedSecret(item, listStampedUses(template, record), stamp, find),
        ),
      );
    return theft && boardOfRecord(theft);
  };
}
