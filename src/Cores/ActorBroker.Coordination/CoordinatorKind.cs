namespace ActorBroker.Coordination;

/// <summary>One kind of what coordinators keep: makes its cores, and answers where there is no core to ask.</summary>
public abstract class CoordinatorKind<TRecord, TReply>
    where TRecord : class
    where TReply : class
{
    /// <summary>A core without any state.</summary>
    public abstract CoordinatorCore<TRecord, TReply> Create(string id);

    /// <summary>Whether the id can be one at all.</summary>
    public virtual CoordinatorError Check(string id, CoordinatorEvent.Request request) => CoordinatorError.None;

    /// <summary>The reply that refuses a request as a whole.</summary>
    public abstract TReply Refuse(CoordinatorEvent.Request request, CoordinatorError error);

    /// <summary>How a request is answered when nothing is known of its id; null when it brings it into being.</summary>
    public virtual TReply? ReplyWhenAbsent(CoordinatorEvent.Request request) => null;

    /// <summary>How a request is answered while the id's partition is being loaded.</summary>
    public virtual TReply ReplyWhileLoading(CoordinatorEvent.Request request) => Refuse(request, CoordinatorError.CoordinatorLoadInProgress);
}
