/** The values of a ConfigMap or Secret with those of its variants, or the values that one board gets. */

import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import type { SendRequest } from "#api/send-request.ts";
import { buildPatchAction } from "#dashboard/link/change-workload.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { type ConfigPlace, hrefOf } from "#dashboard/routes.ts";
import { boardsByName, hidden } from "#dashboard/store.ts";
import { describeSelectedBoards, listVariantProblems, valuesOnBoard } from "../../contract/values/family.ts";
import { boardSelector } from "../../contract/values/value-change.ts";
import { restartAnnotation, type Values, variantBaseName } from "../../contract/values/variant.ts";
import { planValue } from "../../contract/variables/plan-value.ts";
import type { VariableEdit } from "../../contract/variables/plan-variable.ts";
import { readObjectLags } from "../../contract/variables/read-lags.ts";
import { withRunningRows } from "../../contract/variables/value-lags.ts";
import { buildValueRow, listFamilyValues, sortRows } from "../../contract/variables/value-rows.ts";
import { readFamily, type StoredFamily } from "./read-family.ts";
import { ValueCard } from "./value-card.tsx";
import { identifyValues, useLags } from "./value-lags.tsx";

const everyMs = 5_000;

interface ConfigValuesProps {
  readonly place: ConfigPlace;
  readonly board: string | undefined;
}

export function ConfigValues({ place, board }: ConfigValuesProps) {
  const { namespace, resource, name } = place;
  const kind = resource === "secrets" ? "Secret" : "ConfigMap";
  const changes = useSignal(0);
  const answer = useAnswer((api) => readFamily(api, namespace, { kind, name }), String(changes.value), everyMs);
  const show = (family: StoredFamily) =>
    family.base === undefined ? (
      <Nothing>There is no {kind} with this name.</Nothing>
    ) : (
      <FamilyValues
        place={place}
        board={board}
        family={family}
        base={family.base}
        onChanged={() => (changes.value += 1)}
      />
    );
  return <Answered answer={answer}>{show}</Answered>;
}

interface FamilyValuesProps extends ConfigValuesProps {
  readonly family: StoredFamily;
  readonly base: Values;
  readonly onChanged: () => void;
}

function FamilyValues({ place, board: boardName, family, base, onChanged }: FamilyValuesProps) {
  const action = buildPatchAction(place);
  const isAllowed = useIsAllowed(action) === true;
  const baseName = variantBaseName(base);
  const boards = boardsByName.value.map(({ node, status }) => ({ name: node, labels: status?.labels }));
  const takesVariants = baseName === undefined && family.isComplete;
  const board = takesVariants ? boards.find(({ name }) => name === boardName) : undefined;
  const ownBoards = baseName === undefined ? {} : { boards: describeSelectedBoards(base) };
  const rows = listFamilyValues(family).map((value) => ({ ...buildValueRow(family, value), ...ownBoards }));
  // With 200 variants this is too slow to repeat for every message of a board. New labels count at the next reading.
  const problems = useMemo(
    () => (boards.length === 0 ? [] : listVariantProblems(family, boards, board)),
    [family, boards.length, board?.name],
  );
  const read = (send: SendRequest) => readObjectLags(send, family, board?.name);
  const isNeeded = board !== undefined || family.variants.length > 0;
  const { lags, notices } = useLags(isNeeded ? read : undefined, `${board?.name} ${identifyValues([family])}`);
  const newValue = { isSecret: family.kind === "Secret", ...(board && { reach: boardSelector(board.name) }) };
  const plan = async (api: KubeApi, { name: key, selector, text }: VariableEdit) =>
    planValue(await readFamily(api, place.namespace, family), { key, selector, text });
  const effects = (
    <p>
      Compose services, and applications with <code>{restartAnnotation}</code>, restart the pods whose values change. A
      value for named boards does so at once; others follow the rules for rollouts. Other pods get changed files within
      seconds, and changed variables at their next start.
    </p>
  );
  return (
    <ValueCard
      id={hrefOf({ view: "config", ...place })}
      noun="value"
      rows={sortRows(rows)}
      shownRows={
        board &&
        withRunningRows(
          valuesOnBoard(family, board).map((value) => buildValueRow(family, value)),
          lags,
        )
      }
      containers={[]}
      takesVariants={takesVariants}
      newValue={isAllowed ? newValue : undefined}
      mayChange={() => isAllowed}
      explain={() => ({ needs: [action], effects })}
      plan={plan}
      onChanged={onChanged}
    >
      {baseName !== undefined && (
        <p>
          This is a variant of <a href={hrefOf({ view: "config", ...place, name: baseName })}>{baseName}</a>.
        </p>
      )}
      {!family.isComplete && (
        <p class="quiet">Your roles do not allow listing its variants, so boards may get other values.</p>
      )}
      {takesVariants && (family.variants.length > 0 || board !== undefined) && (
        <BoardChoice place={place} board={board?.name} />
      )}
      {notices}
      {problems.map((problem) => (
        <p key={problem} class="notice tone-warning">
          {problem}
        </p>
      ))}
    </ValueCard>
  );
}

function BoardChoice({ place, board = "" }: ConfigValuesProps) {
  if (hidden.value.has("nodes")) return null;
  return (
    <label class="labelled inline">
      <span>Values on</span>
      <select
        class="field"
        value={board}
        onChange={({ currentTarget: { value } }) => {
          location.hash = hrefOf({ view: "config", ...place, ...(value !== "" && { board: value }) });
        }}
      >
        <option value="">all boards</option>
        {boardsByName.value.map(({ node }) => (
          <option key={node}>{node}</option>
        ))}
      </select>
    </label>
  );
}
