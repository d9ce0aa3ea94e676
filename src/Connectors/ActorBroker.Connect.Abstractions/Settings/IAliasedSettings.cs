namespace ActorBroker.Connect;

/// <summary>An options class with settings whose names start with an alias that another setting defines.</summary>
internal interface IAliasedSettings
{
    /// <summary>Offers an undeclared setting after the declared ones are bound, and returns whether it is used.</summary>
    bool TryAccept(string name, string value);
}
