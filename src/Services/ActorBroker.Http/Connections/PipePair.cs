using System.IO.Pipelines;

namespace ActorBroker.Http.Connections;

/// <summary>The two directions of a connection.</summary>
internal sealed record PipePair(PipeReader Input, PipeWriter Output) : IDuplexPipe;
