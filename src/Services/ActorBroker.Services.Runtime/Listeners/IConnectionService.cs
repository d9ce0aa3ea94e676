namespace ActorBroker.Services.Runtime.Listeners;

/// <summary>A service with its own wire protocol.</summary>
internal interface IConnectionService : INodeService
{
    /// <summary>Gets the memory of an idle connection without TLS.</summary>
    int ConnectionBytes => 24 << 10;

    /// <summary>Serves a connection, which is closed when the task completes. An exception fails only this connection.</summary>
    /// <remarks>The service may not have started until <see cref="ServiceConnection.AuthenticateAsync"/> returns.</remarks>
    Task ServeAsync(ServiceConnection connection);

    /// <summary>Reports why a connection is closed: the limit, the node's state, or an error of <see cref="ServeAsync"/>.</summary>
    Task WriteErrorAsync(ServiceConnection connection, ServiceException error) => Task.CompletedTask;
}
