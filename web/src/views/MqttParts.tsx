import type { JSX } from "preact";
import { useSettled } from "../api/hooks";
import { useParam } from "../router";
import { count, plural, visible } from "../ui/format";

/** Shortens a client id or a topic, which can have 65,535 bytes, for a cell or a title. */
export const brief = (text: string, length = 200): string => visible(text.length > length ? `${text.slice(0, length)}…` : text);

/** Returns the search text once the user has paused, because each search is sent to all brokers. */
export function useSearch(): string {
    return useSettled(useParam("q")[0]);
}

/** A search field for a list that the server filters and limits. */
export function ServerSearch({ label, of, shown, matches }: { label: string; of: string; shown: number; matches: number }): JSX.Element {
    const [text, setText] = useParam("q");
    return (
        <div class="search">
            <input type="search" data-search value={text} placeholder={label} aria-label={label} spellcheck={false} autocomplete="off"
                maxLength={1000} onInput={(event) => setText(event.currentTarget.value)} />
            <span class="muted figures" role="status">{shown < matches && `first ${count(shown)} of `}{plural(matches, of)}</span>
        </div>
    );
}
