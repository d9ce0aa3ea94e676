using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Engine.Tests;

/// <summary>Messages find the handler of their type.</summary>
public sealed class HandlerActorTests
{
    [Fact]
    public async Task The_first_handler_that_fits_has_a_message()
    {
        using var system = ActorSystem.Create("handlers", "akka.loglevel = OFF\nakka.stdout-loglevel = OFF");
        var actor = system.ActorOf(ActorProps.Of(static () => new Answering()));

        Assert.Equal("text x", await actor.Ask<string>("x"));
        Assert.Equal("thing 5", await actor.Ask<string>(5));
    }

    [Fact]
    public async Task What_no_handler_fits_is_unhandled()
    {
        using var system = ActorSystem.Create("handlers", "akka.loglevel = OFF\nakka.stdout-loglevel = OFF");
        var actor = system.ActorOf(ActorProps.Of(static () => new Answering()));
        var unhandled = system.ActorOf(ActorProps.Of(static () => new Listening()));
        Assert.Equal("ready", await unhandled.Ask<string>("ready?"));

        var unknown = new object();

        actor.Tell(unknown);

        Assert.Same(unknown, (await unhandled.Ask<UnhandledMessage>("what came?")).Message);
    }

    private sealed class Answering : HandlerActor
    {
        public Answering()
        {
            Receive<string>(text => Sender.Tell("text " + text));
            Receive<IConvertible>(thing => Sender.Tell("thing " + thing));
        }
    }

    private sealed class Listening : HandlerActor
    {
        private UnhandledMessage? came;
        private IActorRef? asker;

        public Listening()
        {
            Receive<UnhandledMessage>(message =>
            {
                came = message;
                asker?.Tell(came);
            });
            Receive<string>(question =>
            {
                if (question == "ready?")
                {
                    Context.System.EventStream.Subscribe(Self, typeof(UnhandledMessage));
                    Sender.Tell("ready");
                }
                else if (came is not null)
                {
                    Sender.Tell(came);
                }
                else
                {
                    asker = Sender;
                }
            });
        }
    }
}
