namespace ActorBroker.Connect;

/// <summary>
/// A struct schema that is being built and may contain itself. Each inner use is a reference without fields, so that
/// code which walks a schema always terminates. The values at a reference have the target's schema.
/// </summary>
internal sealed class RecursionTarget
{
    public ConnectSchema Schema
    {
        get => field ?? throw new ConnectDataException("A default must not contain a value of its enclosing type.");
        set;
    }

    public ConnectSchema CreateReference(string? name) => ConnectSchema.Struct() with { Name = name, Target = this };
}
