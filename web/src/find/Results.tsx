import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { ApiError } from "../api/client";
import { useSettled } from "../api/hooks";
import { go } from "../router";
import { count, visible } from "../ui/format";
import { matcher } from "../ui/Table";
import { createGet, type Hit, sources } from "./sources";

const maxShown = 12;

export interface ResultProps {
    text: string;
    pages: Hit[];
    /** The position of the arrow keys, which wraps around. */
    cursor: number;
    /** Whether the user has pressed Enter. */
    isChosen: boolean;
    onDone: () => void;
}

/** Returns the distinct matches: an exact name first, then names that start with the text, then the shortest. */
export function rank(hits: readonly Hit[], text: string): Hit[] {
    const matches = matcher(text);
    const lower = text.toLowerCase();
    const score = ({ name }: Hit) => (name.toLowerCase() === lower ? 0 : name.toLowerCase().startsWith(lower) ? 1 : 2);
    return [...new Map(hits.filter(({ name }) => matches(name)).map((hit) => [`${hit.kind} ${hit.name}`, hit])).values()]
        .sort((a, b) => score(a) - score(b) || a.name.length - b.name.length);
}

/** Queries all sources, and returns their results as they arrive. A failed source is null, and a pending one undefined. */
function useSources(search: string): (Hit[] | null | undefined)[] {
    const abort = useMemo(() => new AbortController(), []);
    const get = useMemo(() => createGet(abort.signal), [abort]);
    const [state, setState] = useState({ search, results: {} as Record<string, Hit[] | null> });
    useEffect(() => () => abort.abort(), [abort]);
    useEffect(() => {
        let isCurrent = true;
        setState({ search, results: {} });
        for (const { name, isAvailable, list } of sources) {
            // A list that the user may not see, or whose feature is off, has nothing to find.
            void (isAvailable() ? list(get, search) : Promise.resolve([]))
                .catch((error: unknown) => (error instanceof ApiError && error.status >= 400 && error.status < 429 ? [] : null))
                .then((hits) => isCurrent && setState(({ results }) => ({ search, results: { ...results, [name]: hits } })));
        }

        return () => void (isCurrent = false);
    }, [search, get]);
    return sources.map(({ name }) => (state.search === search ? state.results[name] : undefined));
}

export function Results({ text, pages, cursor, isChosen, onDone }: ResultProps): JSX.Element {
    const search = useSettled(text, 150);
    const results = useSources(search);
    const hits = rank([...results.flatMap((found) => found ?? []), ...pages], text);
    const shown = hits.slice(0, maxShown);
    const active = shown.at(cursor % shown.length);
    const isPending = search !== text || results.includes(undefined);
    const failed = sources.filter((_, index) => results[index] === null).map(({ name }) => name);

    // Enter waits for the sources that are still pending, unless the user has moved to a result.
    const chosen = isChosen && (!isPending || cursor !== 0) ? active?.link : undefined;
    useEffect(() => {
        if (chosen !== undefined) {
            go(chosen);
            onDone();
        }
    }, [chosen]);
    return (
        <>
            <ul aria-label="Results">
                {shown.map((hit) => (
                    <li key={`${hit.kind} ${hit.name}`}>
                        <a href={hit.link} class={hit === active ? "active" : ""} onClick={() => setTimeout(onDone)}>
                            <span>{visible(hit.name)}</span> <span class="muted">{hit.kind}</span>
                        </a>
                    </li>
                ))}
            </ul>
            <p class="muted" role="status">
                {isPending ? "Searching…" : hits.length === 0 ? "Nothing has this name."
                    : hits.length > maxShown ? `Showing the best ${count(maxShown)} matches. Type more to narrow them.`
                    : "Use the arrow keys and Enter."}
                {failed.length > 0 && ` Failed to search ${failed.join("; ")}.`}
            </p>
        </>
    );
}
