using ActorBroker.Client.Serdes;

namespace ActorBroker.Connect.Hosting;

/// <summary>What a node provides to built-in plug-ins, with the permissions of the connector's principal.</summary>
internal sealed class NodePluginServices(ServiceContext context, Caller caller) : IServiceProvider
{
    public object? GetService(Type serviceType) =>
        serviceType == typeof(RecordCodec) ? NodeSchemaStore.CreateCodec(context, caller, NodeSchemaStore.TaskRetries)
        : serviceType == typeof(ITablePointers) ? new NodeTablePointers(context, caller)
        : serviceType == typeof(IMirrorHistory) ? new NodeMirrorHistory(context)
        : null;
}
