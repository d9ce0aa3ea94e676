import type { ComponentType, JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { View } from "../views";
import type { ResultProps } from "./Results";

/** The search box for every kind of object. Its code and its lists load with the first letter. */
export function Finder({ menu }: { menu: readonly View[] }): JSX.Element {
    const input = useRef<HTMLInputElement>(null);
    const [state, setState] = useState({ text: "", cursor: 0, isChosen: false });
    const [Results, setResults] = useState<ComponentType<ResultProps> | "failed" | null>(null);
    const type = (text: string) => setState({ text, cursor: 0, isChosen: false });
    const isOpen = state.text.trim() !== "";
    useEffect(() => {
        if (isOpen) {
            import("./Results").then((module) => setResults(() => module.Results), () => setResults("failed"));
        }
    }, [isOpen]);
    useEffect(() => {
        const focus = (event: KeyboardEvent) => {
            if (event.key === "k" && (event.ctrlKey || event.metaKey) && !event.defaultPrevented) {
                event.preventDefault();
                input.current?.focus();
            }
        };
        addEventListener("keydown", focus);
        return () => removeEventListener("keydown", focus);
    }, []);

    const press = (event: KeyboardEvent) => {
        if (event.key === "ArrowDown" || event.key === "ArrowUp") {
            event.preventDefault();
            setState((before) => ({ ...before, cursor: before.cursor + (event.key === "ArrowDown" ? 1 : -1) }));
        } else if (event.key === "Enter") {
            setState((before) => ({ ...before, isChosen: true }));
        } else if (event.key === "Escape") {
            type("");
        }
    };
    const finish = () => {
        type("");
        document.getElementById("content")?.focus({ preventScroll: true });
    };
    const pages = menu.map(({ name, path }) => ({ kind: "Page", name, link: `/${path}` }));
    return (
        <div class="finder">
            <input ref={input} value={state.text} aria-label="Find anything" placeholder="Find anything (Ctrl+K)" autocomplete="off"
                spellcheck={false} onInput={(event) => type(event.currentTarget.value)} onKeyDown={press} />
            {isOpen && Results && (
                // Some browsers do not focus a link on a click, which would hide the results before the click ends.
                <div class="found" onMouseDown={(event) => event.preventDefault()}>
                    {Results === "failed" ? <p role="alert">Failed to load the search. Reload the page.</p>
                        : <Results {...state} text={state.text.trim()} pages={pages} onDone={finish} />}
                </div>
            )}
        </div>
    );
}
