/** The password of a schedule, with the step of keeping it outside the fleet. */
import { showNotice } from "#dashboard/parts/actions.tsx";
import { CheckField, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { saveFile } from "#dashboard/parts/save-file.ts";
import type { ScheduleFields } from "./schedule-fields.ts";

/** Without letters and digits that look alike, because people may copy the password from paper. */
const alphabet = "abcdefghijkmnpqrstuvwxyz23456789";

/** Returns random groups of five characters; each group has 25 bits. */
export function generatePassword(groups = 5): string {
  const generateGroup = () =>
    Array.from(crypto.getRandomValues(new Uint8Array(5)), (byte) => alphabet[byte % alphabet.length]).join("");
  return Array.from({ length: groups }, generateGroup).join("-");
}

export function PasswordStep({
  draft: { value, set },
  isNew,
}: {
  readonly draft: Draft<ScheduleFields>;
  readonly isNew: boolean;
}) {
  const download = () =>
    saveFile(`bramble-backups-${value.name}-password.txt`, new Blob([`${value.password.trim()}\n`]));
  const copy = () =>
    navigator.clipboard.writeText(value.password.trim()).then(
      () => showNotice("good", "The password is copied."),
      () => showNotice("bad", "The browser does not allow copying. Select the password, or download it."),
    );
  return (
    <fieldset class="form-group">
      <legend>Password</legend>
      {!isNew && (
        <CheckField
          label="Set another password"
          hint="For a new place, or if the password was wrong. This does not change the password of existing backups."
          value={value.setsPassword}
          onChange={(setsPassword) => set({ setsPassword })}
        />
      )}
      {value.setsPassword && (
        <>
          <TextField
            label="Password of the backups"
            hint="This one is generated for you. If the place has backups already, enter their password instead. To only restore from them, choose “Only on request” above, because each run removes old backups."
            value={value.password}
            onChange={(password) => set({ password, isPasswordKept: false })}
          />
          <p class="notice tone-warning">
            Without this password, nobody can read the backups. If you lose the fleet, you lose its copy of the password
            too. Put it into a password manager, or print it
            {value.target === "disk" ? "." : ", together with the server's address and keys."}
          </p>
          <div class="actions">
            <button type="button" class="button" onClick={() => void copy()}>
              Copy the password
            </button>
            <button type="button" class="button" onClick={download}>
              Download it
            </button>
          </div>
          <CheckField
            label="I have stored the password outside the fleet"
            value={value.isPasswordKept}
            onChange={(isPasswordKept) => set({ isPasswordKept })}
          />
        </>
      )}
    </fieldset>
  );
}
