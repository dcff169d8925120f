/** The values of a ConfigMap or Secret, on all boards or on one, and its variants. A Secret's values appear on request. */
import { useSignal } from "@preact/signals";
import { ActionButton } from "../../../dashboard/parts/actions.tsx";
import { Nothing } from "../../../dashboard/parts/page.tsx";
import { Answered, useAnswer } from "../../../dashboard/parts/use-answer.tsx";
import { type ConfigPlace, hrefOf } from "../../../dashboard/routes.ts";
import { boardsByName, session } from "../../../dashboard/store.ts";
import {
  describeSelectedBoards,
  listVariantProblems,
  type ShownValue,
  sortLeastSpecificFirst,
  valuesOnBoard,
  valuesStoredIn,
} from "../contract/values/family.ts";
import { variantBaseName, variantSelection, variantSelectorText } from "../contract/values/variant.ts";
import { changeValue, readWithVariants, type StoredFamily } from "./board-values.ts";
import { SetValue } from "./set-value.tsx";

const everyMs = 5_000;

interface FamilyProps {
  readonly place: ConfigPlace;
  readonly family: StoredFamily;
  readonly board: string | undefined;
  readonly onChanged: () => void;
}

export function ConfigValues({ place, board }: Pick<FamilyProps, "place" | "board">) {
  const changes = useSignal(0);
  const answer = useAnswer((api) => readWithVariants(api, place), String(changes.value), everyMs);
  return (
    <Answered answer={answer}>
      {(family) => <FamilyValues place={place} family={family} board={board} onChanged={() => (changes.value += 1)} />}
    </Answered>
  );
}

function FamilyValues(props: FamilyProps) {
  const { place, family, onChanged } = props;
  const baseName = variantBaseName(family.base);
  const boards = boardsByName.value.map(({ node, status }) => ({ name: node, labels: status?.labels }));
  const takesVariants = baseName === undefined && family.isComplete;
  const board = takesVariants ? boards.find(({ name }) => name === props.board) : undefined;
  const values = board === undefined ? valuesStoredIn(family.base) : valuesOnBoard(family, board);
  const faults = boards.length === 0 ? [] : listVariantProblems(family, boards, board);
  return (
    <>
      {baseName !== undefined && (
        <p>
          A variant of <a href={hrefOf({ view: "config", ...place, name: baseName })}>{baseName}</a> for{" "}
          <code>{describeSelectedBoards(family.base)}</code>
        </p>
      )}
      {!family.isComplete && (
        <p class="quiet">Your roles do not allow listing its variants, so boards may get other values.</p>
      )}
      {takesVariants && boards.length > 0 && (
        <label class="labelled inline">
          <span>Values on</span>
          <select
            class="field"
            value={board?.name ?? ""}
            onChange={({ currentTarget: { value } }) => {
              location.hash = hrefOf({ view: "config", ...place, ...(value !== "" && { board: value }) });
            }}
          >
            <option value="">boards without a variant</option>
            {boards.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
      )}
      {faults.map((fault) => (
        <p key={fault} class="notice tone-warning">
          {fault}
        </p>
      ))}
      {values.length === 0 && <Nothing>It has no keys.</Nothing>}
      {values.map((value) => (
        <Value key={`${board?.name} ${value.key}`} {...props} board={board?.name} value={value} />
      ))}
      {takesVariants && (
        <SetValue
          key={board?.name}
          place={place}
          board={board?.name}
          keys={values.map(({ key }) => key)}
          onChanged={onChanged}
        />
      )}
      {family.variants.length > 0 && <Variants {...props} />}
    </>
  );
}

function Value({
  place,
  family,
  board,
  value: { key, text, from },
  onChanged,
}: FamilyProps & { readonly value: ShownValue }) {
  const isSecret = place.resource === "secrets";
  const isShown = useSignal(!isSecret);
  const verb = isShown.value ? "Hide" : "Show";
  const isOfBase = from === family.base;
  const unset = async () => {
    if (session.value !== undefined)
      await changeValue(session.value.api, place, variantSelectorText(from), key, undefined);
    onChanged();
  };
  const boards = describeSelectedBoards(from);
  const rest = variantSelection(from)?.reach === "board" ? "The board gets" : "All these boards get";
  return (
    <section class="card" aria-label={key}>
      <div class="value-head">
        <h2>{key}</h2>
        <div class="actions">
          {isSecret && text !== undefined && (
            <button
              type="button"
              class="button"
              aria-label={`${verb} ${key}`}
              onClick={() => (isShown.value = !isShown.value)}
            >
              {verb}
            </button>
          )}
          {!isOfBase && (
            <ActionButton
              label="Unset"
              action={{ verb: "patch", group: "", ...place }}
              run={unset}
              done={`${key} is unset for ${boards}.`}
              confirm={{
                title: `Unset ${key} for ${boards}?`,
                text: `${rest} the next more general value, if there is one. Pods may restart.`,
              }}
            />
          )}
        </div>
      </div>
      {text === undefined ? (
        <p class="quiet">Binary data</p>
      ) : (
        <pre class="value">{isShown.value ? text : "••••••••"}</pre>
      )}
      {board !== undefined && (
        <p class="quiet value-source">
          From {from.metadata.name}, for {isOfBase ? "all boards" : boards}
        </p>
      )}
    </section>
  );
}

function Variants({ place, family }: FamilyProps) {
  return (
    <section class="card" aria-labelledby="variants">
      <h2 id="variants">Variants</h2>
      <ul class="variants">
        {sortLeastSpecificFirst(family.variants).map((variant) => (
          <li key={variant.metadata.name}>
            <a href={hrefOf({ view: "config", ...place, name: variant.metadata.name })}>{variant.metadata.name}</a> sets{" "}
            {valuesStoredIn(variant)
              .map(({ key }) => key)
              .join(", ") || "nothing"}{" "}
            for <code>{describeSelectedBoards(variant)}</code>
          </li>
        ))}
      </ul>
    </section>
  );
}
