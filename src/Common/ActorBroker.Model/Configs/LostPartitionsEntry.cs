using System.Globalization;

namespace ActorBroker.Model.Configs;

/// <summary>
/// A read-only topic entry of DescribeConfigs that lists the offline partitions whose last complete copy a broker has lost, as
/// <c>partition:broker</c>. It is returned only when requested by name.
/// </summary>
internal static class LostPartitionsEntry
{
    public const string Name = "actorbroker.lost.partitions";

    public static string Format(IEnumerable<(int Partition, int Broker)> losses) =>
        string.Join(',', losses.Select(static loss => $"{loss.Partition}:{loss.Broker}"));

    public static IEnumerable<(int Partition, int Broker)> Parse(string? value) =>
        from loss in ConfigDefinition.SplitList(value ?? "")
        let parts = loss.Split(':')
        select (int.Parse(parts[0], CultureInfo.InvariantCulture), int.Parse(parts[1], CultureInfo.InvariantCulture));
}
