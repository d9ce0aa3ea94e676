using ActorBroker.Engine;
using ActorBroker.Server.Configs;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>Joins the runtime's log to the node's.</summary>
internal static class AkkaLog
{
    /// <summary>Starts an <see cref="AkkaLogActor"/>. Actors make only the lines that the log takes: ours as it is now, Akka.NET's as it was when they started.</summary>
    /// <param name="levels">Tells when the log takes more or less; null when it never does.</param>
    public static void Start(ActorSystem system, ILogger logger, LogLevels? levels = null)
    {
        void Adjust() => system.EventStream.SetLogLevel(AkkaLogLevels.LeastOf(logger));
        Adjust();
        if (levels is not null)
        {
            levels.Changed += Adjust;
            _ = system.WhenTerminated.ContinueWith(_ => levels.Changed -= Adjust, TaskScheduler.Default);
        }

        system.ActorOf(ActorProps.Of(() => new AkkaLogActor(logger)), "log");
    }
}
