namespace ActorBroker.QueueSimulation;

/// <summary>The definitions of a seed: a work queue of some kind, and the queues that feed it or get its dead letters.</summary>
internal sealed class Layout
{
    /// <summary>The bits of <see cref="DelayMs"/>.</summary>
    private static readonly int[] Levels = [5, 8];

    public Layout(Timeline timeline)
    {
        Variant = timeline.Pick("classic", "quorum", "priority", "single", "entity", "stream");
        if (Variant == "entity")
        {
            Work = AddEntity("work", null);
            Detour = AddEntity("detour", "work");
            return;
        }

        (string, object?) deadLetters = ("x-dead-letter-exchange", "amq.fanout");
        Work = AddQueue("work", Variant switch
        {
            "stream" => [("x-queue-type", "stream")],
            "quorum" => [deadLetters, ("x-queue-type", "quorum"), ("x-delivery-limit", 1000)],
            "priority" => [deadLetters, ("x-max-priority", 5)],
            _ => [deadLetters, ("x-single-active-consumer", Variant == "single")],
        });
        Detour = AddQueue("detour", ("x-message-ttl", 50), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "work"));
        Dead = [AddQueue("dead-a"), AddQueue("dead-b")];
        Array.ForEach(Dead, queue => Add(new BindingDefinition(new("/", "amq.fanout"), queue.Name.Name, true, "", FieldTable.Empty)));
        Add(new ExchangeDefinition(Delayed, "x-delayed-message", true, false, false, FieldTable.Of(("x-delayed-type", "fanout"))));
        Add(new BindingDefinition(Delayed, "work", true, "", FieldTable.Empty));
        Array.ForEach(Levels, level => Add(DelayLevels.QueueOf(level, new())));
    }

    public static int DelayMs => Levels.Sum(level => 1 << level);

    public static EntityName Delayed { get; } = new("/", "later");

    public string Variant { get; }

    public TopologyState Topology { get; private set; } = new();

    public QueueDefinition Work { get; }

    /// <summary>Gets the queue that passes its messages on to the work queue.</summary>
    public QueueDefinition Detour { get; }

    public QueueDefinition[] Dead { get; } = [];

    private QueueDefinition AddEntity(string name, string? target) => Add(AddQueue(name) with
    {
        Bus = new(BusKind.Queue, name) { ForwardTo = target, MaxDeliveryCount = 1000, Secret = new(1, 2, 3, new byte[8]) },
    });

    private QueueDefinition AddQueue(string name, params (string, object?)[] arguments) => Add(new QueueDefinition(
        new("/", name), new(100 + Topology.Queues.Count, 0, 0, new byte[8]), true, false, FieldTable.Of(arguments), Topic: name));

    private T Add<T>(T definition)
        where T : Definition
    {
        Topology = Topology.With(definition.GetKey(), definition);
        return definition;
    }
}
