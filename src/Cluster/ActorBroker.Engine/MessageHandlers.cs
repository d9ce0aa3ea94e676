namespace ActorBroker.Engine;

/// <summary>What an actor does with messages, by their types.</summary>
public sealed class MessageHandlers
{
    private readonly List<Func<object, bool>> handlers = [];

    public void Add<T>(Action<T> handler) => handlers.Add(message =>
    {
        if (message is not T expected)
        {
            return false;
        }

        handler(expected);
        return true;
    });

    /// <summary>Gives the message to the first handler for its type.</summary>
    /// <returns>False when there is none.</returns>
    public bool TryHandle(object message)
    {
        foreach (var handler in handlers)
        {
            if (handler(message))
            {
                return true;
            }
        }

        return false;
    }
}
