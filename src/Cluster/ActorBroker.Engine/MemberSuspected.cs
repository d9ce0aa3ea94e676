using Akka.Actor;

namespace ActorBroker.Engine;

/// <summary>
/// Published repeatedly on the event stream while this node misses a member, and a majority of the voters blames that member. Only cheap
/// and reversible reactions may follow, because it is removed only if the silence lasts.
/// </summary>
internal sealed record MemberSuspected(Address Address);
