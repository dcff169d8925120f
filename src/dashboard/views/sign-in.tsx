/** Signs in with a token or link, for this tab or permanently. A link needs a click, so link previews cannot spend it. */
import { useEffect, useRef, useState } from "preact/hooks";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { Sections } from "../extension.tsx";
import { type FleetFacts, readFleetFacts } from "../link/fleet-facts.ts";
import { redeemLink } from "../link/remembered-browsers.ts";
import { errorMessage, showNotice } from "../parts/actions.tsx";
import { Logo } from "../parts/logo.tsx";
import { linkCode, signIn, signInReason } from "../store.ts";

export interface SignInProps {
  readonly facts: FleetFacts | undefined;
  /** Why signing in automatically has failed. */
  readonly trouble: string | undefined;
}

export function SignIn({ facts, trouble }: SignInProps) {
  const [token, setToken] = useState("");
  const [isKept, setKept] = useState(false);
  const code = linkCode.value;
  const [isBusy, setBusy] = useState(false);
  const [refusal, setRefusal] = useState<string | undefined>(undefined);
  const field = useRef<HTMLInputElement>(null);
  useEffect(() => {
    document.title = "Sign in – Bramble";
    field.current?.focus();
  }, []);

  const submit = async () => {
    setBusy(true);
    setRefusal(undefined);
    try {
      const known = facts ?? (await readFleetFacts());
      const given = code === undefined ? token.trim() : await redeemLink(code);
      await signIn(isKept ? await persistentToken(given) : given, known);
      linkCode.value = undefined;
    } catch (error) {
      const isSpent = code !== undefined && hasStatus(error, httpStatus.unauthorized);
      if (isSpent) linkCode.value = undefined;
      setRefusal(
        isSpent
          ? "This link was used already, or has expired. Run bramble dashboard for a new one."
          : signInErrorMessage(error),
      );
      setBusy(false);
      field.current?.focus();
    }
  };
  const words = refusal ?? signInReason.value ?? trouble;

  return (
    <main class="sign-in">
      <form
        class="card sign-in-card"
        onSubmit={(event) => {
          event.preventDefault();
          void submit();
        }}
      >
        <div class="sign-in-head">
          <Logo />
          <h1>{facts === undefined ? "Bramble" : facts.fleet}</h1>
        </div>
        <Sections at="everyPage" props={{ facts }} />
        {code !== undefined && <p>This link signs you in once.</p>}
        {code === undefined && (
          <label class="labelled">
            <span>Token</span>
            <input
              ref={field}
              class="field"
              type="password"
              name="token"
              autocomplete="off"
              spellcheck={false}
              value={token}
              aria-describedby="sign-in-words"
              aria-invalid={refusal !== undefined}
              onInput={({ currentTarget }) => setToken(currentTarget.value)}
            />
          </label>
        )}
        <p id="sign-in-words" class={words === undefined ? "unseen" : "notice tone-bad"} role="alert">
          {words ?? ""}
        </p>
        <label class="check">
          <input type="checkbox" checked={isKept} onChange={({ currentTarget }) => setKept(currentTarget.checked)} />
          Remember this device
        </label>
        <button type="submit" class="button primary" disabled={isBusy || (code === undefined && token.trim() === "")}>
          {isBusy ? "Signing in…" : "Sign in"}
        </button>
        <p class="hint">
          Run <code>bramble dashboard</code> on a voter or on your laptop to get a link, a QR code and an
          administrator's token. The token of any ServiceAccount works, too, with the rights of its roles.
        </p>
      </form>
    </main>
  );
}

/** Returns a device token, or `token` itself if the user's roles do not allow creating one. */
async function persistentToken(token: string): Promise<string> {
  try {
    const { rememberDevice } = await import("../link/remember-device.ts");
    return await rememberDevice(token);
  } catch (error) {
    if (hasStatus(error, httpStatus.unauthorized)) throw error;
    showNotice("bad", `This device cannot be remembered: ${errorMessage(error)}`);
    return token;
  }
}

export function signInErrorMessage(error: unknown): string {
  const isWrong = hasStatus(error, httpStatus.unauthorized);
  return isWrong ? "This token is not valid or has expired. Create a new one and try again." : errorMessage(error);
}
