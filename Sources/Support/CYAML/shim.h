// libyaml of the system: https://pyyaml.org/wiki/LibYAML. Debian and Ubuntu have its headers in libyaml-dev.
#include <yaml.h>
