using ActorBroker.Metadata;
using ActorBroker.Protocol.MetadataRecords;

namespace ActorBroker.InternalTopics;

/// <summary>Delegation tokens as records. Their times are Kafka's: one that was renewed is written whole.</summary>
internal static class TokenRecords
{
    public static (DelegationTokenRecord Record, short Version) Of(DelegationTokenSet change) => (new()
    {
        Owner = change.Token.Owner,
        Requester = change.Token.Requester,
        Renewers = [.. change.Token.Renewers],
        IssueTimestamp = change.Token.IssuedMs,
        MaxTimestamp = change.Token.MaxMs,
        ExpirationTimestamp = change.Token.ExpiresMs,
        TokenId = change.Token.Id,
    }, 0);

    public static DelegationTokenSet Read(DelegationTokenRecord record) =>
        new(new DelegationToken(record.TokenId, record.Owner, record.Requester, [.. record.Renewers], record.IssueTimestamp, record.MaxTimestamp, record.ExpirationTimestamp));
}
