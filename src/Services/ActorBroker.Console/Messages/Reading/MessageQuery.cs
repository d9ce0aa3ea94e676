using ActorBroker.WebConsole.Messages.Filters;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>Which records of a topic somebody wants to see.</summary>
/// <param name="Partition">Null for all.</param>
/// <param name="Limit">At most so many.</param>
internal sealed record MessageQuery(string Topic, int? Partition, ReadPosition From, int Limit, FilterExpression Filter)
{
    public const int MaxLimit = 1_000;
}
