namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>A filter that cannot be understood.</summary>
/// <param name="position">Where, counted in characters from 0.</param>
public sealed class FilterException(string message, int position) : Exception(message)
{
    public int Position { get; } = position;
}
