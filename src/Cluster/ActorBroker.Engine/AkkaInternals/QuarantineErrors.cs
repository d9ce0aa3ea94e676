using Akka.Remote;

namespace ActorBroker.Engine.Remoting;

/// <summary>Recognizes a connection attempt by a node that this node has quarantined. Akka.NET reports it only as text.</summary>
internal static class QuarantineErrors
{
    public static bool IsQuarantine(this AssociationErrorEvent error) =>
        error.Cause?.GetBaseException().Message.Contains("has been quarantined", StringComparison.Ordinal) == true;
}
