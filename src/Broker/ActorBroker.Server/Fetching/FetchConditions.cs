using System.Net;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Fetching;

/// <summary>Everything outside a partition that affects the result of reading it. A change makes a session read all partitions.</summary>
/// <param name="Permissions">The version of the authorizer's decisions.</param>
/// <param name="Selection">The inputs for choosing a preferred replica; null if the fetch cannot be redirected.</param>
internal readonly record struct FetchConditions(
    short ApiVersion,
    ReadIsolation Isolation,
    IPAddress Host,
    object? Permissions,
    (string Rack, string Listener, object Brokers, object Topics)? Selection);
