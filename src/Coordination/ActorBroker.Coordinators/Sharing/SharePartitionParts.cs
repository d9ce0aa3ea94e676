using ActorBroker.Model.Configs;

namespace ActorBroker.Coordinators.Sharing;

/// <summary>What a <see cref="SharePartitionActor"/> works with.</summary>
/// <param name="ConfigOf">The settings of a group.</param>
internal sealed record SharePartitionParts(ShareStates States, DeadLetterWriter DeadLetters, Func<string, ShareGroupConfig> ConfigOf, TimeProvider Time);
