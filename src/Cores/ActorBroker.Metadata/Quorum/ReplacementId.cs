namespace ActorBroker.Metadata.Quorum;

/// <summary>
/// The ids of journal replicas that replace a damaged one in the same log directory. They are random apart from a fixed
/// suffix, which lets a proposer recognize them in messages that earlier releases can still read.
/// </summary>
internal static class ReplacementId
{
    private static ReadOnlySpan<byte> Suffix => "redone"u8;

    public static Guid From(Guid random)
    {
        var bytes = random.ToByteArray();
        Suffix.CopyTo(bytes.AsSpan(^Suffix.Length));
        return new Guid(bytes);
    }

    public static bool Matches(Guid id) => id.ToByteArray().AsSpan().EndsWith(Suffix);
}
