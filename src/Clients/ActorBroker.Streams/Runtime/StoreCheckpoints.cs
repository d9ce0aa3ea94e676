using ActorBroker.Model;

namespace ActorBroker.Streams;

/// <summary>Stores changelog positions as a task's named numbers. See docs/formats/streams-state.md.</summary>
internal static class StoreCheckpoints
{
    public static Dictionary<string, long> Encode(Dictionary<string, LogPosition> positions)
    {
        Dictionary<string, long> numbers = [];
        foreach (var (name, position) in positions)
        {
            numbers[name] = position.Offset;
            if (position.LeaderEpoch >= 0)
            {
                numbers[EpochName(name)] = position.LeaderEpoch;
                numbers[EpochOffsetName(name)] = position.Offset;
            }
        }

        return numbers;
    }

    /// <summary>Adds the stored epochs to offsets. An epoch is void if an earlier release has moved the offset since.</summary>
    public static Dictionary<string, LogPosition> Decode(ITaskState state, Dictionary<string, long> offsets) => offsets.ToDictionary(
        static one => one.Key,
        one => state.OffsetOf(EpochOffsetName(one.Key)) == one.Value && state.OffsetOf(EpochName(one.Key)) is { } epoch
            ? new LogPosition(Guid.Empty, (int)epoch, one.Value)
            : LogPosition.At(one.Value));

    private static string EpochName(string name) => $"{name}/leader-epoch";

    private static string EpochOffsetName(string name) => $"{name}/leader-epoch-offset";
}
