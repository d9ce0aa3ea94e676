using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>A Kafka property that sets the same.</summary>
/// <param name="Factor">What its value is multiplied with to be in milliseconds or bytes.</param>
internal sealed record KafkaName(string Name, long Factor = 1);

/// <summary>One key below <c>actorbroker</c>.</summary>
/// <param name="Name">The key's path, without the root.</param>
internal sealed record SettingKey(string Name, SettingKind Kind)
{
    public const string Root = "actorbroker";

    /// <summary>The smallest legal number.</summary>
    public long Min { get; init; } = long.MinValue;

    /// <summary>The largest legal number.</summary>
    public long Max { get; init; } = long.MaxValue;

    /// <summary>The Kafka properties that set it; where several are given, the first of these counts.</summary>
    public KafkaName[] Kafka { get; init; } = [];

    /// <summary>Whether its value must not be shown.</summary>
    public bool IsSecret { get; init; }

    /// <summary>Whether single listeners may have a value of their own: see <see cref="ListenerKeys"/>.</summary>
    public bool IsOfListeners => Name.StartsWith("tls.", StringComparison.Ordinal) || Name.StartsWith("sasl.", StringComparison.Ordinal);

    /// <summary>What stands between the items of a list that is one text.</summary>
    public char Separator { get; init; } = ',';

    public string FullName => $"{Root}.{Name}";
}
