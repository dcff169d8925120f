/** Finds the values of Secrets that were stolen with a board and have been replaced, so that no pod returns to them. */

import { secretResource } from "#api/kinds/secret.ts";
import type { SliceContext } from "#boards/slice-extension.ts";
import type { ListStolen } from "#capabilities/rollouts/contract/values/own-values.ts";
import {
  type FindTheft,
  type FindValues,
  listStampedUses,
  resolveStamp,
} from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { digestValues } from "../contract/holding.ts";
import { findValuesPlace, keepsReplacedSecret, selectReplacedDigests } from "../contract/stolen-values.ts";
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

/** Adds an index, so it must be called before `informers` start. */
export function followStolenValues({ informers, touchAll }: SliceContext): ListStolen {
  const secrets = informers.for(secretResource);
  const thefts = secrets.cache.indexBy(indexTheftRecords);
  secrets.onChange(({ object }) => {
    if (boardOfRecord(object) !== undefined) touchAll();
  });
  return (secret) =>
    thefts
      .get(theftRecordsKey)
      .flatMap((record) => readTheftRecord(record))
      .flatMap((item) => {
        const { kind, namespace, name } = findValuesPlace(item) ?? {};
        const isOwn = kind === "Secret" && namespace === secret.metadata.namespace && name === secret.metadata.name;
        return isOwn ? Object.entries(selectReplacedDigests(item, digestValues(secret))) : [];
      });
}
