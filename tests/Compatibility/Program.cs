using ActorBroker.Compatibility;

// Prints each violation in MSBuild's error format, so that it fails the build. With --update, adds new names to the lists.
var update = args is ["--update"];
string[] errors =
[
    .. new ReleasedList("commands").Check(ProductNames.Commands(), update),
    .. new ReleasedList("json-fields").Check(new CommandJsonFields().Read(), update),
    .. new ReleasedList("routes").Check(HttpRoutes.Read(), update),
    .. new ReleasedList("settings").Check(ProductNames.Settings(), update),
    .. new ReleasedList("metrics").Check(ProductNames.Metrics(), update),
    .. InfrastructureTypes.Check(),
];
Array.ForEach(errors, Console.WriteLine);
return errors.Length == 0 ? 0 : 1;
