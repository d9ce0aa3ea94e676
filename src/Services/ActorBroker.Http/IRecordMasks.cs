using ActorBroker.Client;
using ActorBroker.Model.Options;

namespace ActorBroker.Http;

/// <summary>Returns a record as the console shows it. Calls must not overlap.</summary>
internal delegate ValueTask<ConsumeResult> RecordMasker(ConsumeResult stored, CancellationToken cancellation);

/// <summary>The console's masks, for another service on its port that returns records.</summary>
internal interface IRecordMasks
{
    IReadOnlyList<MaskingRule> Rules { get; }

    /// <summary>Creates a masker for one topic. A masked key or value that has a schema becomes JSON.</summary>
    RecordMasker Open(string topic);
}
