namespace Simulation.Exploration;

/// <summary>A step that a process can take without a message.</summary>
internal sealed record Choice(StepKind Kind, string Name, int Argument = 0);

/// <summary>
/// A deterministic node around production cores. Its fields are its state: two processes with equal fields must react
/// equally to every input. Messages must not change after they were sent.
/// </summary>
internal abstract class Process(int index)
{
    /// <summary>Gets the position among the scenario's processes, which is also the node's id.</summary>
    public int Index => index;

    public List<(int To, object Message)> Outbox { get; } = [];

    public abstract IEnumerable<Choice> Choices { get; }

    public abstract void Start();

    public abstract void Take(Choice choice);

    public abstract void Receive(int from, object message);

    public void Send(int to, object message) => Outbox.Add((to, message));
}
