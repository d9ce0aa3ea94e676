namespace Simulation.Exploration;

/// <summary>What a process did in a step: its next state, and the numbers of the messages that it sent.</summary>
internal sealed record Transition(int State, (int To, int Message)[] Sent);

/// <summary>
/// Numbers the distinct states of single processes, and the distinct messages. The cores run once for each pair of a
/// state and an input. They cannot be copied, so a new process first replays the inputs that led to the state.
/// </summary>
internal sealed class ProcessStates(Func<Process>[] create)
{
    private const int NoState = -1;

    private readonly Fingerprint fingerprint = new();
    private readonly List<State> states = [];
    private readonly Dictionary<UInt128, int> stateNumbers = [];
    private readonly List<(int From, object Content)> messages = [];
    private readonly Dictionary<(int From, UInt128 Content), int> messageNumbers = [];

    /// <summary>Gets a process in the state, which the caller must not change.</summary>
    public Process this[int state] => states[state].Process;

    public Choice[] ChoicesOf(int state) => states[state].Choices;

    public object ContentOf(int message) => messages[message].Content;

    public Transition Start(int index) => Run(create[index](), NoState, static process => process.Start());

    public Transition Take(int state, int choice) => states[state].Taken[choice] ??= RunChoice(state, states[state].Choices[choice]);

    public Transition Receive(int state, int message)
    {
        var known = states[state].Received;
        return known.TryGetValue(message, out var transition) ? transition : known[message] = RunMessage(state, messages[message]);
    }

    private Transition RunChoice(int state, Choice choice) => Run(Replay(state), state, process => process.Take(choice));

    private Transition RunMessage(int state, (int From, object Content) message) =>
        Run(Replay(state), state, process => process.Receive(message.From, message.Content));

    private Process Replay(int number)
    {
        var state = states[number];
        var process = state.Parent == NoState ? create[state.Process.Index]() : Replay(state.Parent);
        state.Input(process);
        process.Outbox.Clear();
        return process;
    }

    private Transition Run(Process process, int parent, Action<Process> input)
    {
        input(process);
        (int, int)[] sent = [.. process.Outbox.Select(letter => (letter.To, NumberOf(process.Index, letter.Message)))];
        process.Outbox.Clear();
        var key = fingerprint.Of(process);
        if (stateNumbers.TryAdd(key, states.Count))
        {
            states.Add(new State(process, parent, input, [.. process.Choices]));
        }

        return new Transition(stateNumbers[key], sent);
    }

    private int NumberOf(int from, object message)
    {
        var key = (from, fingerprint.Of(message));
        if (messageNumbers.TryAdd(key, messages.Count))
        {
            messages.Add((from, message));
        }

        return messageNumbers[key];
    }

    private sealed record State(Process Process, int Parent, Action<Process> Input, Choice[] Choices)
    {
        public Transition?[] Taken { get; } = new Transition?[Choices.Length];

        public Dictionary<int, Transition> Received { get; } = [];
    }
}
