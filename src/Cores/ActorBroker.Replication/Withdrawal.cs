using ActorBroker.Model;

namespace ActorBroker.Replication;

/// <summary>
/// An elected replica's decision to give up its leader epoch, because another replica has a better log. It is final: the request
/// may reach the controller at any later time, so nothing may be committed in that epoch afterwards.
/// </summary>
/// <param name="Successor">The replica with the better log, in the registration in which it reported that log.</param>
/// <param name="LeavesIsr">Whether this replica lacks records that are or may be committed, so that it is no longer a candidate.</param>
internal sealed record Withdrawal(LeaderEpoch Epoch, ReplicaInfo Successor, bool LeavesIsr);
